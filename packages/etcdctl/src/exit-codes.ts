/**
 * Exit codes of this program, in addition to those that all command-line programs share. Permanent:
 * scripts check them.
 */

export const EXIT_BAD_INPUT = 3;
export const EXIT_INTERRUPTED = 5;
/** Ctrl-C instead of a password. */
export const EXIT_NO_PASSWORD = 255;
/** `doctor` has findings, and none is critical. */
export const EXIT_WARNINGS = 10;
/** `doctor` has a critical finding. */
export const EXIT_CRITICAL = 11;
