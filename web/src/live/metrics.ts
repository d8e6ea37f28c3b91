// Request rates and latencies from two scrapes of a node's Prometheus text.

export interface Sample {
  name: string;
  labels: Record<string, string>;
  value: number;
}

/** By the series as it is written: name{labels}. */
export type Scrape = Map<string, Sample>;

export function parseScrape(text: string): Scrape {
  const scrape: Scrape = new Map();
  for (const [, series = "", name = "", rest = "", value] of text.matchAll(/^((\w+)(\{.*\})?) (\S+)$/gm)) {
    const labels: Record<string, string> = {};
    for (const [, label = "", quoted = ""] of rest.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g))
      labels[label] = quoted.replace(/\\(.)/g, (_, escaped) => (escaped === "n" ? "\n" : escaped));
    scrape.set(series, { name, labels, value: Number(value) });
  }
  return scrape;
}

/** Per second, of the counters of requests to apps. Null if the node has restarted in between. */
export function ratesBetween(before: Scrape, after: Scrape, seconds: number): Sample[] | null {
  const started = "process_start_time_seconds";
  if (before.get(started)?.value !== after.get(started)?.value) return null;
  const rates: Sample[] = [];
  for (const [series, sample] of after) {
    // Kith's own endpoints have no route. Without them the dashboard does not chart its own polling.
    if (!sample.name.startsWith("kith_http_request") || !sample.labels.route) continue;
    rates.push({ ...sample, value: Math.max(0, sample.value - (before.get(series)?.value ?? 0)) / seconds });
  }
  return rates;
}

export interface Traffic {
  total: number;
  clientErrors: number;
  serverErrors: number;
  p50Ms: number | null;
  p95Ms: number | null;
}

/** As histogram_quantile does it: linear within the bucket. */
function quantileMs(buckets: Map<number, number>, quantile: number): number | null {
  const rank = (buckets.get(Infinity) ?? 0) * quantile;
  if (rank === 0) return null;
  let [lower, below] = [0, 0];
  for (const [upper, count] of [...buckets].sort(([one], [other]) => one - other)) {
    if (upper === Infinity) break;
    if (count >= rank) return 1000 * (lower + ((upper - lower) * (rank - below)) / (count - below));
    [lower, below] = [upper, count];
  }
  return 1000 * lower;
}

export function trafficOf(rates: Sample[], app?: string): Traffic {
  const traffic = { total: 0, clientErrors: 0, serverErrors: 0 };
  const buckets = new Map<number, number>();
  for (const { name, labels, value } of rates) {
    if (app !== undefined && labels.route !== app) continue;
    if (name === "kith_http_requests_total") {
      traffic.total += value;
      if (labels.code === "4xx") traffic.clientErrors += value;
      if (labels.code === "5xx") traffic.serverErrors += value;
    } else if (name === "kith_http_request_duration_seconds_bucket") {
      const bound = labels.le === "+Inf" ? Infinity : Number(labels.le);
      buckets.set(bound, (buckets.get(bound) ?? 0) + value);
    }
  }
  return { ...traffic, p50Ms: quantileMs(buckets, 0.5), p95Ms: quantileMs(buckets, 0.95) };
}
