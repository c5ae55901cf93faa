/**
 * Compares a host with the names in a certificate like the original's runtime. An address matches
 * only addresses. A name is compared label by label with the DNS names, and never with the common
 * name. `*` matches the whole first label.
 */

import { type AlternativeNames, plainAddress } from "./alternative-names.ts";

/** Letters, digits, `-` and `_`. The first character is not `-`. */
const LABEL = /^[A-Za-z\d_][A-Za-z\d_-]*$/;

export function namesHost({ names, addresses }: AlternativeNames, host: string): boolean {
  const address = plainAddress(host.replace(/^\[(.*)\]$/, "$1"));
  if (address !== undefined) return addresses.includes(address);
  return names.some((name) => fits(name, host));
}

function fits(name: string, host: string): boolean {
  const labels = host.replace(/\.$/, "").split(".");
  const wanted = name.split(".");
  if (!labels.every(isLabel) || !isPattern(wanted)) {
    // Neither is a valid name, but they match if they are equal.
    return lowerCase(name) === lowerCase(host) && name !== "" && name !== ".";
  }
  return (
    labels.length === wanted.length &&
    wanted.every((label, i) => (i === 0 && label === "*") || lowerCase(label) === lowerCase(labels[i]!))
  );
}

function isPattern([first, ...others]: readonly string[]): boolean {
  if (first === "*" && others.length === 0) return false;
  return (first === "*" || isLabel(first!)) && others.every(isLabel);
}

function isLabel(text: string): boolean {
  return LABEL.test(text);
}

/** Changes only ASCII letters. */
function lowerCase(text: string): string {
  return text.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
}
