// Follows docs/guides/private-service.md with Docker Compose. Behind IAP, the service turns to apologies in mid-run.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { issueCertificate, makeAuthority } from '../../node/src/lib/net/certificates.ts';
import { availableOrSkip } from '../support/available.ts';
import { hostAddress, openEngine } from '../support/docker/engine.ts';
import { NodesInContainers } from '../support/docker/nodes-in-containers.ts';
import { openProject } from '../support/docker/open-project.ts';
import { profiles } from '../support/docker/profiles.ts';
import { standInImages } from '../support/docker/stand-ins.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { keyFile } from '../support/google-doors/credentials.ts';
import { startIap } from '../support/google-doors/iap.ts';
import { freePorts } from '../support/ports.ts';

const timeout = buildTimeoutMs + 600_000;
const [soundPages, allPages] = [200, 500];

it.for(['consul', 'gcs'] as const)(
  'a plan from %s gets through IAP, and its apologies are told',
  { timeout },
  async (name, test) => {
    const engine = await availableOrSkip(test, openEngine);
    test.onTestFinished(() => engine.close(), timeout);
    const directory = mkdtempSync(join(tmpdir(), 'tutti-rehearsal-'));
    test.onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const images = engine.isOurs ? await standInImages(engine) : null;
    const project = await openProject(engine, { profiles: [name], images, directory, signal: test.signal });
    test.onTestFinished(() => project.down(), timeout);

    const at = { host: await hostAddress(engine), port: (await freePorts(1))[0]! };
    const baseUrl = `https://${at.host}:${at.port}`;
    const authority = makeAuthority('iap', 2);
    const { key, certificate: cert } = issueCertificate(authority, [`IP:${at.host}`], 2);
    const overridePath = join(directory, 'docker-compose.override.yml');
    const override = JSON.parse(readFileSync(overridePath, 'utf8')) as {
      services: Record<string, { volumes: string[]; environment: object }>;
    };
    for (const service of ['tutti', 'gcs-a', 'gcs-b', 'gcs-c']) {
      override.services[service]!.volumes = ['./google.json:/google.json:ro', './ca.pem:/ca.pem:ro'];
      Object.assign(override.services[service]!.environment, {
        GOOGLE_APPLICATION_CREDENTIALS: '/google.json',
        PLAN_GOOGLE_AUDIENCES: `${baseUrl}/*`,
        SSL_CERT_FILE: '/ca.pem',
      });
    }
    const auth = { type: 'google', audience: `${baseUrl}/*`, selfSigned: true, header: 'Proxy-Authorization' };
    const plan = {
      config: { baseUrl, auth },
      load: { model: 'rps', target: 25, iterations: allPages },
      scenarios: [
        { name: 'browse', auth: { type: 'bearer', token: 'own' }, steps: [{ request: { path: '/products' } }] },
      ],
    };
    writeFileSync(overridePath, JSON.stringify(override));
    writeFileSync(join(directory, 'google.json'), JSON.stringify(keyFile));
    writeFileSync(join(directory, 'ca.pem'), authority.certificate);
    writeFileSync(join(directory, 'examples/compose.yaml'), JSON.stringify(plan));

    await project.run('up', '--build', '--detach');
    const nodes = new NodesInContainers(engine, () => profiles[name].nodes(project), test.signal);
    await nodes.formed(3, timeout);
    // The address exists only while the project is up.
    const iap = await startIap({
      at,
      tls: { cert, key },
      signInUrl: baseUrl,
      respond(_, response) {
        if (iap.admitted.length > soundPages) response.end('Sorry');
        else setTimeout(() => response.end('x'.repeat(12_000)), 40);
      },
    });
    await profiles[name].putPlan(project);
    const report = await nodes.finished(timeout);

    expect(iap.refused).toEqual([]);
    expect(report.totals).toMatchObject({ requests: iap.admitted.length, failedRequests: 0 });
    expect(new Set(iap.admitted.map(({ headers }) => headers.authorization))).toEqual(new Set(['Bearer own']));
    expect(report.responseChanges).toMatchObject([{ code: 'response_size_changed', bytes: 5, usualBytes: 12_000 }]);
    expect(report.scenarios[0]!.steps[0]!.responses!.bins).toContainEqual(
      expect.objectContaining({ maxBytes: 5, count: iap.admitted.length - soundPages }),
    );
  },
);
