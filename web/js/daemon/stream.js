// Shares one event stream among all visible tabs, because a browser allows only six connections.
// The tab that holds a lock reads it and passes it on. EventSource cannot send the token.
import { request, retryDelay } from "./requests.js";
import { BASE } from "./token.js";

/** @typedef {{type: string, data?: any}} Message */

const NAME = `clusterctl events ${BASE}`;
const SILENCE_MS = 40000; // The daemon sends a heartbeat every 15 s.

/** @param {number} since @param {(message: Message) => void} deliver @param {AbortSignal} signal */
async function readUntilBroken(since, deliver, signal) {
  const connection = new AbortController();
  const close = () => connection.abort();
  signal.addEventListener("abort", close, { signal: connection.signal });
  let watchdog = setTimeout(close, SILENCE_MS);
  try {
    const { body } = await request(`events?follow=true&since=${since}`, {
      signal: connection.signal,
    });
    const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    for (let text; (text = (await reader?.read())?.value);) {
      clearTimeout(watchdog);
      watchdog = setTimeout(close, SILENCE_MS);
      const blocks = `${rest}${text}`.split("\n\n");
      rest = blocks.pop() ?? "";
      for (const block of blocks) {
        const type = /(?:^|\n)event: ?(\w+)/.exec(block)?.[1];
        const data = /(?:^|\n)data: ?([^\n]*)/.exec(block)?.[1];
        if (type && data) deliver({ type, data: JSON.parse(data) });
      }
    }
  } catch {
    // The refresh that follows finds out whether the daemon or the token is gone.
  }
  close();
}

/**
 * Delivers the messages "event", "gap" and "broken" until the signal aborts.
 * @param {() => number} lastSeen @param {(message: Message) => void} receive
 * @param {AbortSignal} signal
 */
export function followEvents(lastSeen, receive, signal) {
  const tabs = new BroadcastChannel(NAME);
  tabs.onmessage = ({ data }) => receive(data);
  signal.addEventListener("abort", () => tabs.close());

  /** @param {Message} message */
  function deliver(message) {
    if (signal.aborted) return;
    receive(message);
    tabs.postMessage(message);
  }

  async function lead() {
    for (let failures = 0; !signal.aborted; failures++) {
      const opened = Date.now();
      await readUntilBroken(lastSeen(), deliver, signal);
      if (signal.aborted) return;
      if (Date.now() - opened > SILENCE_MS) failures = 0;
      deliver({ type: "broken" });
      await new Promise(resolve => setTimeout(resolve, retryDelay(failures)));
    }
  }

  // Locks exist only with TLS or on loopback. Elsewhere each visible tab has its own stream.
  if (navigator.locks) navigator.locks.request(NAME, { signal }, lead).catch(() => {});
  else lead();
}
