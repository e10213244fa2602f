// Keeps the token in the session storage of the open tabs. A new tab asks the others for it.
// It is never a cookie, so a request that another site causes carries nothing.

export const BASE = new URL(".", document.baseURI).href;
const NAME = `clusterctl token ${BASE}`;
const tabs = new BroadcastChannel(NAME);
let changed = () => {};

export const token = () => sessionStorage.getItem(NAME) ?? "";
export const forgetToken = () => sessionStorage.removeItem(NAME);

/** @param {() => void} listener */
export function onTokenChange(listener) {
  changed = listener;
}

/** @param {string} text */
function store(text) {
  sessionStorage.setItem(NAME, text);
  changed();
}

/**
 * Signs all tabs in, or out if the text is empty.
 * @param {string} text
 */
export function shareToken(text) {
  tabs.postMessage({ token: text });
  store(text);
}

/** @param {MessageEvent} event */
tabs.onmessage = ({ data }) => {
  if (data === "ask") {
    if (token()) tabs.postMessage({ token: token() });
  } else if (data.token !== token()) {
    store(data.token);
  }
};
if (!token()) tabs.postMessage("ask");
