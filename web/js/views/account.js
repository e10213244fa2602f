// The views for signing in and out.
import { send } from "../daemon/requests.js";
import { shareToken, token } from "../daemon/token.js";
import { h } from "../dom.js";
import { slashIsOn, toggleSlash } from "../keyboard.js";
import { clock, dotted, person } from "../text.js";
import { has, roleOf } from "../work/rights.js";
import { failure, headline, link, section } from "./parts.js";

/** @param {any} event */
function signIn(event) {
  event.preventDefault();
  shareToken(event.target.elements.token.value.trim());
}

function signOut() {
  // The browser forgets the token even if the daemon does not answer.
  send("DELETE", "sessions/current").catch(() => {});
  location.hash = "#/";
  shareToken("");
}

/** @param {Problem} problem */
export function signInView(problem) {
  const field = h("input", {
    name: "token",
    type: "password",
    autocomplete: "current-password",
    pattern: "\\s*[!-~]+\\s*",
    title: "A token is one word of ASCII characters",
    required: true,
  });
  return [
    h("h1", "Sign in"),
    problem.code !== "no_token" && failure(problem.detail, problem.hint),
    h(
      "form",
      { key: "form", onsubmit: signIn },
      h("input", { autocomplete: "username", value: location.host, hidden: true }),
      h("label", "Token", field),
      h("button.first", "Sign in"),
    ),
    h("p.dim", "Run ", h("code", "clusterctl ui"), ", or create a token on the controller:"),
    h("p", h("code", "clusterctl cluster token create --name NAME --role ROLE")),
    h("p.dim", "The browser forgets it when you sign out or close the last tab."),
  ];
}

/** @param {Fleet} fleet */
export function accountView({ me }) {
  const plain = me.read_only ? "may view and plan" : "may change the cluster";
  const slash = h("input", { type: "checkbox", checked: slashIsOn(), onchange: toggleSlash });
  return [
    headline(
      "well",
      `Signed in as ${person(me.name)}`,
      dotted(me.roles.length ? roleOf(me) : plain, me.expires && `until ${clock(me.expires)}`),
      token() && h("button", { onclick: signOut }, "Sign out"),
    ),
    has("read-audit") && h("p.none", link("#/audit", "Open the audit")),
    me.roles.length > 0 && section("Rights", null, h("p.none", me.rights.join(", "))),
    section(
      "Keyboard",
      null,
      h("p.none", "Arrows move through lists and racks, space selects, Escape closes a plan."),
      h("label.flag", slash, "The key / goes to the filter"),
    ),
  ];
}
