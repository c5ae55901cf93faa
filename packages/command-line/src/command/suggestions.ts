/** Finds the command that a person may have meant who typed an unknown one. */

import { nearestName } from "../values/nearest.ts";
import type { Command } from "./command.ts";

/**
 * Returns the words to type. Neighbours of the unknown command come first, by name or by
 * `alsoCalled`; then any command with that name.
 */
export function meantCommand(path: readonly Command[], word: string): string | undefined {
  const found = findSibling(path, word) ?? findByName([path[0]!], word);
  return found?.map(({ name }) => name).join(" ");
}

/** One line with a suggestion; empty if there is none. */
export function suggestionText(path: readonly Command[], word: string): string {
  const meant = meantCommand(path, word);
  const where = path.map(({ name }) => name).join(" ");
  return meant === undefined
    ? ""
    : `There is no command ${JSON.stringify(`${where} ${word}`)}; did you mean ${JSON.stringify(meant)}?\n`;
}

function findSibling(path: readonly Command[], word: string): readonly Command[] | undefined {
  const commands = path.at(-1)!.commands.filter(({ isHidden }) => !isHidden);
  const called = commands.find(({ alsoCalled }) => alsoCalled?.includes(word));
  const near = nearestName(
    word,
    commands.map(({ name }) => name),
  );
  const found = called ?? commands.find(({ name }) => name === near);
  return found && [...path, found];
}

function findByName(path: readonly Command[], word: string): readonly Command[] | undefined {
  for (const command of path.at(-1)!.commands) {
    const below = [...path, command];
    if (command.name === word || command.alsoCalled?.includes(word)) return below;
    const found = findByName(below, word);
    if (found !== undefined) return found;
  }
  return undefined;
}
