// Collects in `found` the words that are cut off or broken in two, and those that stick out of their box.
const LONGEST_WORD = 24; // Longer ones, such as keys and URLs, may be broken.
const found = new Set();
const root = document.querySelector("dialog[open]") ?? document.body;

function troubleOf(rects, word, parent) {
  const [rect] = rects;
  if (rects.some(other => other.top >= rect.bottom) && word.length <= LONGEST_WORD) return "broken";
  let trouble = "";
  for (let box = parent; box !== document.documentElement; box = box.parentElement) {
    const style = getComputedStyle(box);
    const edge = box.getBoundingClientRect();
    if (style.display === "inline") continue;
    if (/auto|scroll/.test(style.overflowY) && box.scrollWidth <= box.clientWidth) break;
    const clips = style.overflowX !== "visible" || style.contain === "strict";
    const middle = (rect.top + rect.bottom) / 2;
    if (clips && (middle > edge.bottom || rect.left >= edge.right)) return ""; // It is left out whole.
    if (rect.right > edge.right + 1) trouble ||= clips ? "cut off" : "sticking out";
    if (style.position === "absolute" && !clips) break;
  }
  return trouble;
}

const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
for (let text = walker.nextNode(); text; text = walker.nextNode()) {
  const parent = text.parentElement;
  if (!parent.checkVisibility() || parent.closest(".unseen, .skip, .mark, option")) continue;
  for (const { 0: word, index } of text.data.matchAll(/[\p{L}\p{N}_.%]+/gu)) {
    const range = new Range();
    range.setStart(text, index);
    range.setEnd(text, index + word.length);
    const rects = [...range.getClientRects()];
    const trouble = rects.length > 0 && troubleOf(rects, word, parent);
    if (trouble) found.add(`"${word}" in ${parent.localName}.${parent.className} is ${trouble}`);
  }
}
if (document.documentElement.scrollWidth > innerWidth) found.add("the page is too wide");
