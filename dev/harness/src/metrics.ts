/** Reads the metrics of a member or proxy, in Prometheus' text format. */

export async function scrape(url: string): Promise<string> {
  return await (await fetch(`${url}/metrics`)).text();
}

/**
 * The sum of the samples of `name`, which may include the first labels, as in `a_total{b="c"`.
 * Throws if there is no sample.
 */
export async function metricAt(url: string, name: string): Promise<number> {
  const lines = (await scrape(url)).split("\n");
  const samples = lines.filter((line) => line.startsWith(name) && " {,}".includes(line[name.length]!));
  if (samples.length === 0) throw new Error(`${url} has no metric ${name}`);
  return samples.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(" "))), 0);
}
