import type { RequestListener } from 'node:http';

/** Adds GET /metrics, in the text format of Prometheus. Its own requests are not counted. */
export function withMetrics(shop: RequestListener): RequestListener {
  let [received, inFlight] = [0, 0];
  return (request, response) => {
    if (request.method === 'GET' && request.url === '/metrics') {
      response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' }).end(metricsText(received, inFlight));
      return;
    }
    received++;
    inFlight++;
    response.once('close', () => inFlight--);
    shop(request, response);
  };
}

function metricsText(received: number, inFlight: number): string {
  const { user, system } = process.cpuUsage();
  const metrics = [
    ['process_cpu_seconds_total', 'counter', 'Processor time, in seconds.', (user + system) / 1e6],
    ['process_resident_memory_bytes', 'gauge', 'Memory in use, in bytes.', process.memoryUsage.rss()],
    ['shop_requests_total', 'counter', 'Requests that have arrived.', received],
    ['shop_requests_in_flight', 'gauge', 'Requests that are not answered yet.', inFlight],
  ] as const;
  return metrics
    .map(([name, type, help, value]) => `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${name} ${value}\n`)
    .join('');
}
