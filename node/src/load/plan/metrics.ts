export const metricTypes = ['share', 'count', 'time', 'value', 'gauge'] as const;
export type MetricType = (typeof metricTypes)[number];

/** The timing `db` of a Server-Timing header is the metric `serverTiming.db`. */
export const serverTimingPrefix = 'serverTiming.';
export const isServerTiming = (metric: string): boolean => metric.startsWith(serverTimingPrefix);
