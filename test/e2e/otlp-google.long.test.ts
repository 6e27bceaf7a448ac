import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { issueCertificate, makeAuthority } from '../../node/src/lib/net/certificates.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { availableOrSkip } from '../support/available.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { collectorForTest, findDecoder } from './support/collector.ts';
import { GoogleTelemetry } from './support/google-telemetry.ts';
import { tutti } from './support/tutti.ts';

it(
  "a stand-in for Google's endpoint accepts every point of a run",
  { timeout: buildTimeoutMs + 300_000 },
  async (context) => {
    const decode = await availableOrSkip(context, findDecoder);
    const folder = mkdtempSync(join(tmpdir(), 'tutti-otlp-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const metadata = await collectorForTest((response) =>
      response
        .writeHead(200, { 'metadata-flavor': 'Google', 'content-type': 'application/json' })
        .end(JSON.stringify({ access_token: 'of-the-machine', expires_in: 3_600 })),
    );
    const authority = makeAuthority('test', 1);
    const { key, certificate: cert } = issueCertificate(authority, ['DNS:telemetry.googleapis.com'], 1);
    writeFileSync(join(folder, 'ca.pem'), authority.certificate);
    const google = new GoogleTelemetry();
    const { endpoint, pushed } = await collectorForTest(
      (response, request) => {
        const arrivedMs = performance.now();
        const hasToken = request.headers.authorization === 'Bearer of-the-machine';
        response.writeHead(hasToken ? google.write(decode(request), arrivedMs) : 401).end();
      },
      { key, cert },
    );
    let served = 0;
    const target = await openServer(({ url }, response) => {
      served++;
      response.writeHead(url === '/38' ? 503 : 200).end();
    });
    onTestFinished(target.close);
    // Each iteration fails before its last step, whose histograms therefore stay empty.
    const steps = Array.from({ length: 40 }, (_, at) => ({
      name: `s${at}`,
      request: { method: 'GET', path: `/${at}` },
    }));
    const load = { config: { baseUrl: target.url, duration: '8s' }, load: { model: 'rps', target: 2 } };
    const plan = join(folder, 'plan.json');
    writeFileSync(plan, JSON.stringify({ version: '1.0', ...load, scenarios: [{ name: 'visit', steps }] }));

    const ended = await tutti(['run', plan, '--generators', '1', '--metrics-addr', 'none', '--json', '--otlp'], {
      NODE_OPTIONS: `--import=${new URL('support/google-on-loopback.mjs', import.meta.url).href}`,
      HOME: folder,
      CLOUDSDK_CONFIG: folder,
      GOOGLE_APPLICATION_CREDENTIALS: '',
      GCE_METADATA_IP: '',
      GCE_METADATA_HOST: new URL(metadata.endpoint).host,
      METADATA_SERVER_DETECTION: 'assume-present',
      NO_PROXY: '127.0.0.1,telemetry.googleapis.com',
      OTEL_EXPORTER_OTLP_ENDPOINT: endpoint,
      OTEL_EXPORTER_OTLP_CERTIFICATE: join(folder, 'ca.pem'),
      OTEL_EXPORTER_OTLP_TIMEOUT: '60000',
      OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE: 'delta',
      OTEL_METRIC_EXPORT_INTERVAL: '1000',
      OTEL_RESOURCE_ATTRIBUTES: 'gcp.project_id=my-project,cloud.region=europe-west1',
    });
    expect(ended.stdout, ended.stderr).not.toBe('');
    expect(google.refusals).toEqual([]);
    expect(ended.stderr).toContain('TEMPORALITY_PREFERENCE is ignored');
    expect(ended.stderr).not.toMatch(/could not push|of-the-machine/);
    expect(decode(pushed[0]!)).toHaveLength(200);
    for (const metric of ['tutti.requests', 'tutti.response_time']) {
      const points = [...google.series.values()].filter(({ name }) => name === metric);
      expect(points.reduce((sum, { value }) => sum + value, 0)).toBe(served);
    }
  },
);
