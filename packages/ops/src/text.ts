/** Prose in both languages of the console. A rule cannot return one without the other. */

export type Language = "en" | "zh";
export type Text = Readonly<Record<Language, string>>;

export const t = (en: string, zh: string): Text => ({ en, zh });

/** `subject: text`. */
export function about(subject: Text, { en, zh }: Text): Text {
  return t(`${subject.en}: ${en}`, `${subject.zh}：${zh}`);
}

export function sentences(...all: readonly Text[]): Text {
  return t(all.map(({ en }) => en).join(" "), all.map(({ zh }) => zh).join(""));
}

/** One sentence of several clauses. */
export function clauses(all: readonly Text[]): Text {
  return t(`${all.map(({ en }) => en).join(", ")}.`, `${all.map(({ zh }) => zh).join("，")}。`);
}

/** A name, or the message of an error. */
export const verbatim = (text: string): Text => t(text, text);
