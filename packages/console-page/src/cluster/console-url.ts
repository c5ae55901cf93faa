/** The address of another member's console. Members choose their URLs, so these are not trusted. */

/** Opens the view of `page`. A page that is encrypted does not lead to one that is not. */
export function consoleUrl(
  clientUrls: readonly string[],
  page: Pick<URL, "protocol" | "hash">,
): string | undefined {
  const url = clientUrls
    .flatMap((text) => (URL.canParse(text) ? new URL(text) : []))
    .find(({ protocol }) => protocol === "https:" || (protocol === "http:" && page.protocol === "http:"));
  return url && `${url.origin}/console/${page.hash}`;
}
