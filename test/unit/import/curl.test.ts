import { describe, expect, it } from 'vitest';
import { imported } from './imported.ts';

describe('curl commands', () => {
  const request = {
    method: 'POST',
    path: '/search',
    queryParams: { q: 'a b[1]' },
    headers: { 'x-note': 'say "hi" & go', Cookie: 'theme=dark; sessionid=${secret.sessionid}' },
    json: { text: "it's 100%\n$${x} ü" },
  };
  it.each([
    [
      'Chrome on Linux',
      String.raw`curl 'https://shop.example/search?q=a+b\[1\]' \
  -H 'content-type: application/json' -H 'x-note: say "hi" & go' -H 'sec-fetch-mode: cors' \
  -b 'theme=dark; sessionid=0123abcd' \
  --data-raw $'{"text":"it\'s 100%\\n$` + String.raw`{x} \xc3\xbc"}'`,
    ],
    [
      'Chrome on Windows',
      String.raw`curl.exe ^"https://shop.example/search?q=a+b^\[1^\]^" ^
  -H ^"content-type: application/json^" -H ^"x-note: say ^\^"hi^\^" ^& go^" ^
  -b ^"theme=dark; sessionid=0123abcd^" ^
  --data-raw ^"^{^\^"text^\^":^\^"it's 100^%^\n^$^{x^} ^ü^\^"^}^"`.replaceAll('\n', '\r\n'),
    ],
    [
      'a person',
      String.raw`# search
$ curl -sSLXPOST --header "x-note: say \"hi\" & go" --max-time 5 -H"Accept: */*" --cookie 'theme=dark; sessionid=0123abcd' \
  -H 'Content-Type: application/json' -d '{"text":"it'\''s 100%\n$` +
        String.raw`{x} ü"}' "https://shop.example/search?q=a%20b%5B1%5D" | jq .`,
    ],
  ])('are read as %s writes them', async (_, command) => {
    const { steps, config } = await imported(command);
    expect(steps).toEqual([{ name: 'POST /search', request }]);
    expect(config.baseUrl).toBe('https://shop.example');
  });

  it('become steps that state their shared headers once, and read no file', async () => {
    const { steps, config, leftOut, untranslated, plan } = await imported(
      `curl -k -u ann:tiger -H 'X-App: 1' -G -d a=1 --data-urlencode 'b=x y' shop.example/a ;
curl -u ann:tiger -H 'X-App: 1' -F note=hi -F 'photo=@/etc/hosts;type=image/png' --proxy p:1 shop.example/b
curl ftp://shop.example/c`,
    );
    expect(config).toMatchObject({
      skipTlsVerify: true,
      customHeaders: { 'X-App': '1' },
      auth: { user: 'ann', password: '${secret.password}' },
    });
    expect(steps.map((step) => step.request)).toEqual([
      { method: 'GET', path: '/a', queryParams: { a: '1', b: 'x y' } },
      {
        method: 'POST',
        path: '/b',
        multipart: [
          { name: 'note', value: 'hi' },
          { name: 'photo', value: 'content of the file', filename: 'hosts', contentType: 'image/png' },
        ],
      },
    ]);
    expect(plan).not.toContain('tiger');
    expect([leftOut.length, untranslated]).toEqual([1, ['--proxy', 'POST shop.example/b']]);
  });
});

const requestsOf = async (text: string) => (await imported(text)).steps.map(({ request }) => request);

describe('the variables of a shell', () => {
  it('are read from the environment wherever they stand, except within single quotes', async () => {
    const { config, steps, hints, needs } = await imported(
      'curl -u "$API_USER:${API_PASSWORD}" "http://localhost:${PORT:-8080}/carts/$CART?q=$Q" -H "X-Shop: ${SHOP}-eu" -H \'X-Price: $EUR\' ' +
        String.raw`--json "{\"count\": $COUNT, \"note\": \"for $WHO, \$5\"}"`,
    );
    expect(config).toMatchObject({
      baseUrl: 'http://localhost:${env.PORT}',
      auth: { type: 'basic', user: '${env.API_USER}', password: '${env.API_PASSWORD}' },
    });
    expect(steps).toMatchObject([
      {
        name: 'POST /carts/$CART',
        request: {
          path: '/carts/${env.CART}',
          queryParams: { q: '${env.Q}' },
          headers: { 'X-Shop': '${env.SHOP}-eu', 'X-Price': '$EUR' },
          json: { count: '${env.COUNT}', note: 'for ${env.WHO}, $5' },
        },
      },
    ]);
    expect(hints.get('env.PORT')).toContain('8080');
    expect(new Set(needs.map((name) => hints.get(name))).size).toBe(needs.length);
  });

  it.each([
    ['curl $BASE/a', '${env.BASE}', '/a'],
    ['curl "https://$SHOP.example/a"', 'https://${env.SHOP}.example', '/a'],
    ['curl $HOST:81/a', 'http://${env.HOST}:81', '/a'],
    ['curl "$URL"', '${env.URL}', '${env.URL}'],
    ['curl %BASE%/a/%ID%/%C3%BCber%20x', '${env.BASE}', '/a/${env.ID}/%C3%BCber%20x'],
    ['curl http://shop.example/%E2%82%AC%C3%A9', 'http://shop.example', '/%E2%82%AC%C3%A9'],
    ['set ID=7\r\ncurl "http://shop.example/%id%/%OTHER%"', 'http://shop.example', '/7/${env.OTHER}'],
    [
      'export B=http://shop.example V=v2\nP="$B/$V" FLAGS="-s -L"\ncurl $FLAGS ${P:-x}/a > out',
      'http://shop.example',
      '/v2/a',
    ],
    ['for N in 1 2; do curl shop.example/$N; done', 'http://shop.example', '/${env.N}'],
  ])('may be a part of the address: %j', async (text, baseUrl, path) => {
    expect(await imported(text)).toMatchObject({ config: { baseUrl }, steps: [{ request: { path } }] });
  });

  it('keep an assigned password out of the plan, and pass on what jq takes from a response', async () => {
    const { steps, plan } = await imported(`PASSWORD=tiger
TOKEN=$(curl -s shop.example/login -d "p=$PASSWORD" | jq -r '.data[0].token')
curl shop.example/notes -H "Authorization: Bearer $TOKEN" --json @- <<END
{"text": "it's $WHO"}
END`);
    expect(steps).toMatchObject([
      { request: { form: { p: '${secret.password}' } }, extract: [{ name: 'token', jsonPath: '$.data[0].token' }] },
      { request: { headers: { Authorization: 'Bearer ${token}' }, json: { text: "it's ${env.WHO}" } } },
    ]);
    expect(plan).not.toContain('tiger');
  });

  it('are listed where a plan cannot have them, and so are commands, without their arguments', async () => {
    const { steps, untranslated, plan } = await imported(
      'curl shop.example/ -H "$EXTRA" -d "day=$(date +"%F %T")" -d sum=`echo tiger | md5sum` -d "id=$(uuidgen)"',
    );
    expect(steps[0]).toMatchObject({
      request: { form: { day: '${env.DATE_OUTPUT}', sum: '${env.ECHO_OUTPUT}', id: '${uuid}' } },
    });
    expect(untranslated.map((line) => line.split(' ')[0])).toEqual(['$(date', '$(echo', '$EXTRA']);
    expect(plan + untranslated.join()).not.toContain('tiger');
  });
});

describe('a command from a word processor', () => {
  it.each([
    'curl –X PUT “http://shop.example/a” –H “X-A: b c” —json ‘{“text”: “it’s – ok”}’',
    'curl\u00a0–sSL\t–request\u00a0PUT ”http://shop.example/a” \\\u00a0\n\u00a0\u00a0-H ‘X-A:\u00a0b c’ –-json “{\\“text\\”: \\“it’s – ok\\”}”',
    'curl -X PUT “http://shop.example/a” ^\n –H “X-A: b c” --json "{\\"text\\": \\"it’s – ok\\"}"',
    'curl.exe -X PUT `\n  http://shop.example/a `\n  -H "X-A: b c" --json \'{"text": "it’s – ok"}\'',
  ])('is read as it was typed: %j', async (text) => {
    expect(await requestsOf(text)).toEqual([
      { method: 'PUT', path: '/a', headers: { 'X-A': 'b c', Accept: 'application/json' }, json: { text: 'it’s – ok' } },
    ]);
  });

  it('keeps what is in plain quotes, and says if that spoils JSON', async () => {
    expect(await requestsOf(`curl shop.example -d 'a=“b”\u00a0–c' -d "d=‘e’"`)).toMatchObject([
      { form: { a: '“b”\u00a0–c', d: '‘e’' } },
    ]);
    const { steps, omissions } = await imported(`curl shop.example --json '{“a”: 1}'`);
    expect(steps).toMatchObject([{ request: { body: '{“a”: 1}' } }]);
    expect(omissions.describeUntranslated().join()).toContain('typographic quotes');
  });

  it.each(['curl "http://shop.example”', 'curl -H "A: b” -H "C: d” shop.example'])(
    'is refused with the cause: %s',
    async (text) => {
      await expect(imported(text)).rejects.toThrow('typographic quote ”');
    },
  );
});
