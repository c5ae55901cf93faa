/** Removes secrets from texts that are logged, or served without a login. */

const REDACTED = "xxxxx";

/** Also matches misspelled flags, and those of an application that embeds a member. */
const SECRET_FLAG = /^(--?[^=]*(?:passw|secret|credential)[^=]*)(=.*)?$/is;
/** A private key of age is easily mistaken for the public key, and passed in its place. */
const AGE_PRIVATE_KEY = /AGE-SECRET-KEY-\w+/gi;
/**
 * Applies only to unknown variables. Our own settings with "token" or "key" in their names hold
 * cluster names and paths, which are not secret.
 */
const SECRET_VARIABLE = /passw|secret|credential|token|key$/i;
/**
 * The user information of a URL. A password may contain slashes, unless it looks like a port. The
 * lengths are limited because clients choose some of the logged texts.
 */
const USER_INFO = /:\/\/(?:[^\s"/,]{1,2048}|[^\s"/,:@[]{1,128}:(?!\d*\/)[^\s",]{1,128})@/g;

/** Replaces the user name and password of every URL in the text. JSON stays valid. */
export function redactUrls(text: string): string {
  return text.includes("@") ? text.replace(USER_INFO, `://${REDACTED}@`) : text;
}

/** Replaces the values of secret flags, and the credentials in URLs. */
export function redactArguments(words: readonly string[]): string[] {
  let isSecret = false;
  return words.map((word) => {
    const [, flag, value] = SECRET_FLAG.exec(word) ?? [];
    const isValue = isSecret;
    isSecret = flag !== undefined && value === undefined;
    if (isValue) return REDACTED;
    return value === undefined ? redactUrls(word).replace(AGE_PRIVATE_KEY, REDACTED) : `${flag}=${REDACTED}`;
  });
}

/** The value of an environment variable that is not a known flag, as it may be shown. */
export function redactVariable(name: string, value: string): string {
  return SECRET_VARIABLE.test(name) ? REDACTED : redactUrls(value).replace(AGE_PRIVATE_KEY, REDACTED);
}

/** The value of a flag, as it may be shown. */
export function redactFlag(name: string, value: string): string {
  return SECRET_FLAG.test(`--${name}`) ? REDACTED : redactUrls(value);
}
