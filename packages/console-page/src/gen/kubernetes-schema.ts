export const KINDS: Record<string, string> = {};
export const MESSAGES: string[] = [];
