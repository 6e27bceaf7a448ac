import { randomUUID } from 'node:crypto';
import type { ServerResponse } from 'node:http';
import { describe, expect, it } from 'vitest';
import { failuresOf, replayed } from './play.ts';
import { importedHar, postForm, postJson } from './recording.ts';
import { openSite } from './site.ts';

const answerHeaders = { 'content-type': 'text/event-stream' };
const event = (data: object, type = 'message'): string => `event: ${type}\ndata: ${JSON.stringify(data)}\n\n`;

describe('a stream of a recording', () => {
  it.each([true, false])('is read until its job is done (events recorded: %s)', async (hasEvents) => {
    const [started, finished] = [event({ msg: 'started' }), event({ msg: 'finished' })];
    const jobs = new Set<string>();
    let finishes = true;
    const cookie = (id: string) => ({ answerHeaders: { 'set-cookie': `access-token-${id}=0123456789` } });
    const site = await openSite(({ url, body }) => {
      if (url === '/enter') return cookie('Zk4hW8bN1cYe');
      if (url === '/jobs') return (jobs.add((JSON.parse(body) as { session_hash: string }).session_hash), {});
      return jobs.has(url.split('=')[1]!)
        ? { answerHeaders, answer: started + (finishes ? finished : '') }
        : { status: 404 };
    });
    const { differing, imported, plan } = await replayed(
      [
        { ...postForm('/enter', { _1_password: 'a tiger' }), ...cookie('q7DfXq3VuoCC') },
        postJson('/jobs', { session_hash: 'dhwkphrwshm' }),
        { url: '/progress?of=dhwkphrwshm', answerHeaders, answer: hasEvents ? started + finished : '' },
      ],
      site,
    );
    expect([differing?.difference, imported.needs, jobs.size], plan).toEqual([undefined, ['secret.password'], 3]);
    finishes = false;
    expect(await failuresOf(imported, site), plan).toEqual([expect.stringContaining('no event met until')]);
  });

  it.each([true, false])('stays open, and shows a user its own text (events recorded: %s)', async (hasEvents) => {
    const listeners = new Map<string, ServerResponse>();
    const site = await openSite(({ url, body }, _, response) => {
      if (url === '/feed') {
        const clientId = randomUUID();
        listeners.set(clientId, response);
        response.writeHead(200, answerHeaders).write(event({ clientId }, 'hello'));
        return null;
      }
      const { clientId, text } = JSON.parse(body) as { clientId: string; text: string };
      if (!listeners.has(clientId)) return { status: 404 };
      for (const each of listeners.values()) each.write(event({ text }, 'said'));
      return {};
    });
    const said = { clientId: randomUUID(), text: 'Good morning' };
    const answer = event({ clientId: said.clientId }, 'hello') + event({ text: said.text }, 'said');
    const { differing, unconfirmed, plan } = await replayed(
      [{ url: '/feed', answerHeaders, ...(hasEvents && { answer, tookMs: 200 }) }, postJson('/say', said)],
      site,
    );
    expect([differing?.difference, unconfirmed], plan).toEqual([undefined, []]);
    expect(plan).toContain("event.type == 'said' && event.data.contains(textMark)");
  });

  it('is read for as many events as the recording has, if they are all alike', async () => {
    const tick = event({ price: 1 });
    const site = await openSite((_, number) => ({ answerHeaders, answer: tick.repeat(3 - number) }));
    const imported = await importedHar([{ url: '/prices', answerHeaders, answer: tick.repeat(3) }], site.origin);
    expect([await failuresOf(imported, site), (await failuresOf(imported, site)).length], imported.plan).toEqual([
      [],
      1,
    ]);
  });

  it('counts as missing work if it has no events, and the site refuses it', async () => {
    const site = await openSite(({ url }) => ({ status: url === '/' ? 200 : 404 }));
    const { differing, imported } = await replayed([{ url: '/' }, { url: '/feed', answerHeaders }], site);
    expect([differing, [...imported.omissions.missingWork]]).toEqual([null, [expect.stringContaining('/feed')]]);
  });
});
