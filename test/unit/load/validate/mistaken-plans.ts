const get = (path = '/', more = ''): string => `{request: {method: GET, path: '${path}'}, ${more}}`;
const logIn = (user = 'ann', more = ''): string =>
  `{request: {method: POST, path: /login, form: {user: '${user}', password: hunter2}}, ${more}}`;
const extract = (name: string, path = '$.a'): string =>
  `extract: [{type: jsonPath, name: ${name}, jsonPath: '${path}'}]`;

type Parts = Partial<Record<'steps' | 'scenario' | 'others' | 'config' | 'top', string>>;

export const textOf = ({
  steps = get(),
  scenario = '',
  others = '',
  config = '',
  top = '',
}: Parts): string => `version: '1.0'
config: {baseUrl: 'http://shop.example', duration: 1m, ${config}}
load: {model: concurrent}
scenarios: [{name: look, steps: [${steps}], ${scenario}}, ${others}]
${top}`;

const cached = 'cache: {ttl: 5m}';
const rows = 'rows: [{name: hunter2}, {name: bob}]';
const member = (name: string, user = name): string => `{name: ${name}, onStart: [${logIn(user)}], steps: [${get()}]}`;
const computing = (value: string, expression: string): Parts => ({
  steps: `{set: {t0: '${value}'}}, ${get(`/\${${expression}}`)}`,
});
const oauth = (value: string): Parts => ({
  config: `auth: {type: oauth2, tokenUrl: 'http://a.example', clientId: a, form: {n: '${value}'}}`,
});
const posting = (keys: string): string => `{request: {method: POST, path: /, ${keys}}}`;
const withIds = (keys: string): Parts => ({
  steps: `${get('/', 'extract: [{type: css, name: ids, css: a, pick: all}]')}, ${posting(keys)}`,
});
const guarded = (value: string, condition = 'on != true'): Parts => ({
  top: `variables: {on: ${value}}`,
  steps: get('/', `if: '${condition}'`),
});
const visit = `${get()}, {clearCookies: true}`;
const postRow = (path: string): string => `{request: {method: POST, path: '${path}', form: {name: '\${a.name}'}}}`;
const signUp = postRow('/register');
const once = 'model: concurrent, users: 1, iterations: 1';
const after = (step: string): string => `{name: later, load: {${once}, afterScenario: first}, steps: [${step}]}`;
const inSeries = (first: string, later = logIn('${a.name}'), load = once): Parts => ({
  others: `{name: first, load: {${load}}, steps: [${first}]}, ${after(later)}`,
});
const account = (set: string, iterations: string): Parts => ({
  others: `{name: b, load: {model: concurrent, users: 1, iterations: ${iterations}}, onStart: [${logIn(`\${${set}.name}`)}], steps: [${get(`/\${${set}.name}`)}]}`,
});
const basic = (value: string): Parts => ({ top: `setup: [${posting(`headers: {Authorization: 'Basic ${value}'}`)}]` });

/** Each row has a part of the message, a plan that is refused with it, and changes that each make the plan sound. */
export const mistakes: readonly (readonly [message: string, plan: Parts, ...remedies: Parts[]])[] = [
  [
    'would send the list ${ids} as one text',
    withIds("form: {id: '${ids}'}"),
    withIds("form: {id: {each: '${ids}'}}"),
    withIds(`form: {a: '\${toJson(ids)}', b: '\${ids.join(",")}', c: '{"ids": \${ids}}'}`),
    withIds("multipart: [{name: a, value: '${ids}', contentType: application/json}]"),
  ],
  ['the list ${ids}', withIds("body: 'id=${ids}', headers: {Content-Type: application/x-www-form-urlencoded}")],
  [
    'is not valid JSON',
    { ...withIds("body: '[${on}]', headers: {Content-Type: application/json}"), top: 'variables: {on: True}' },
    {
      ...withIds(`body: '["\${on}", \${bool(on)}]', headers: {Content-Type: application/json}`),
      top: 'variables: {on: True}',
    },
  ],
  [
    'would send the list ${tags}',
    { scenario: 'dataFile: {format: json, content: \'[{"tags": [1]}]\'}', steps: get('/${tags}') },
  ],
  [
    'with true or false, but it is text',
    guarded('yes'),
    guarded('True'),
    guarded('"true"', 'bool(on) != true'),
    guarded('yes', 'on == true || on == "yes"'),
  ],
  ['with true or false, but it is a number', guarded('1'), guarded('1', '0 < on == true')],
  [
    'with text, but it is true or false',
    guarded('true', '"true" != vars.on'),
    guarded('true', '"true" != string(on)'),
    guarded('"true"', 'on != "true"'),
  ],
  ['with text, but it is true or false', guarded('true, other: True', 'other && on == "True"'), guarded('true', 'on')],
  [
    'without its spelling',
    { top: 'variables: {a: {v: 2.0, n: 2}}', steps: get('/${a.v}') },
    { top: 'variables: {a: {v: "2.0"}}' },
    { steps: get('/${a.n}/${a.v * 2.0}') },
    { steps: posting("json: ['${a.v}']") },
  ],
  [
    'a.b[1].v would be sent without its spelling',
    { top: 'variables: {a: {v: 1.10, b: [{v: 1}, {v: 2.0}]}}', steps: get('/${randomElement(a.b).v}') },
  ],
  [
    "send whole rows with json: '${a}'",
    { top: 'data: {a: {rows: [{n: 1}, {m: 2}]}}', steps: posting("json: ['${a.n}']") },
  ],
  ['without its spelling', { top: 'variables: {a: [True]}', config: "customHeaders: {A: '${a[0]}'}" }],
  [
    'without its spelling',
    { top: 'variables: {a: [1.10]}', steps: get('/${v}', 'forEach: {in: a, as: v}') },
    { steps: posting("form: {v: {each: '${a}'}}") },
  ],
  [
    'names are not templates',
    { steps: get('/${user}', "name: '${user}'") },
    { steps: get('/${user}') },
    { steps: get('/${user}', "name: 'GET /{user}'") },
  ],
  ['such as "GET /{user}"', { steps: get('/${user}', "name: 'GET /${user}', repeat: {times: 2}") }],
  [
    'row 2 of the set "a" has no field "n"',
    { top: 'data: {a: {rows: [{n: 1}, {m: hunter2}]}}', steps: posting("json: ['${a.n}']") },
    { top: 'data: {a: {rows: [{n: 1}, {n: ""}]}}' },
    { steps: posting("json: '${a}'") },
    { steps: get('/${string(a.n)}') },
    { steps: posting("json: '${a.n}'") },
    { steps: posting("body: '${a.n}'") },
    { steps: get('/${a.n}', `if: 'a.n != ""'`) },
  ],
  [
    'loses the spelling',
    { top: 'variables: {v: 1.10}', steps: get('/${urlEncode(v)}') },
    { top: 'variables: {v: "1.10"}' },
  ],
  [
    'a user stays logged out',
    { scenario: `onStart: [${logIn()}]`, steps: visit },
    { config: 'cookies: perIteration' },
    { scenario: '', steps: `${logIn()}, ${visit}` },
    { steps: `${visit}, ${logIn('bob')}` },
    { scenario: `onStart: [${get()}]` },
    { scenario: `onStart: [${logIn('ann', extract('token'))}]`, steps: `${visit}, ${get('/${token}')}` },
  ],
  [
    'replace "clearCookies" with "cookies: perIteration"',
    { scenario: `onStart: [${logIn()}]`, steps: `{clearCookies: true}, ${get()}` },
    { config: 'cookies: perIteration', steps: get() },
  ],
  ['a user stays logged out', { scenario: `onStart: [${logIn()}], finally: [{clearCookies: true}]` }],
  [
    'does not get the same rows of the set "a"',
    { top: `data: {a: {${rows}}}`, ...inSeries(signUp) },
    { top: `data: {a: {${rows}}, b: {${rows}}}`, ...inSeries(signUp, logIn('${b.name}')) },
    inSeries(signUp, signUp),
    inSeries(get('/${a.name}')),
    inSeries(logIn('${a.name}'), get('/${a.name}')),
    inSeries(signUp, undefined, 'model: concurrent, users: 1, iterations: 2'),
    inSeries(signUp, undefined, 'model: concurrent, users: 1, duration: 5s'),
  ],
  [
    'does not get the same rows',
    { top: `data: {a: {${rows}, strategy: unique}}`, ...inSeries(postRow('/items'), get('/items/${a.name}')) },
    inSeries(postRow('/cart'), get('/items/${a.name}')),
    inSeries(postRow('/graphql'), get('/items/${a.name}')),
    inSeries(postRow('/redeem/${a.name}'), postRow('/gift/${a.name}')),
    inSeries(postRow('/orders/${a.name}/pay'), postRow('/orders/${a.name}/cancel')),
    inSeries(postRow('/v1/users'), postRow('/v2/users')),
    inSeries(postRow('/items?warm=1'), `${postRow('/items')}, ${get('/items/${a.name}')}`),
  ],
  ['does not get the same rows', { top: `data: {a: {${rows}}}`, ...inSeries(postRow('/api/users/')) }],
  ['does not get the same rows', { top: `data: {a: {${rows}, per: user, strategy: unique}}`, ...inSeries(signUp) }],
  [
    'replace any "iterations: rows" with a number',
    { top: `data: {a: {${rows}}}`, ...account('a', 'rows') },
    { top: `data: {a: {${rows}, per: user}}`, ...account('a', '2') },
  ],
  [
    'a second set with "per: user"',
    { top: `data: {a: {${rows}}}`, steps: `{nextRow: a}, ${get('/${a.name}')}`, ...account('a', '5') },
    { top: `data: {a: {${rows}}, b: {${rows}, per: user}}`, ...account('b', '5') },
  ],
  [
    'a second set with "per: user"',
    { top: `data: {a: {${rows}}}`, steps: `${logIn('${a.name}', cached)}, {nextRow: a}, ${get('/${a.name}')}` },
  ],
  ['Basic ${base64("ann:" + env.PASSWORD)}', basic('ann:hunter2'), basic('${base64("ann:" + env.PASSWORD)}')],
  [
    '${vars["my-ids"].join(",")}',
    { top: 'variables: {my-ids: [a]}', steps: get('/${my-ids}') },
    { steps: get('/${vars["my-ids"].join(",")}') },
  ],
  [
    'the names in "queryParams"',
    { steps: posting("queryParams: {'a${user}': 1}") },
    { steps: get('/?a${urlEncode(user)}=1') },
  ],
  [
    'in the session of "ann" or "bob"',
    { others: `${member('ann')}, ${member('bob')}` },
    { scenario: 'config: {cookies: perIteration}' },
    { others: `${member('ann')}, ${member('bob', 'ann')}` },
  ],
  [
    '"guest" has no login',
    { steps: logIn(), others: `{name: guest, steps: [${get()}]}` },
    { scenario: 'load: {model: concurrent, users: 1}' },
  ],
  [
    'restores only its own cookies',
    { config: 'cookies: perIteration', steps: `${get('/login')}, ${logIn('ann', cached)}, ${get()}` },
    { config: '' },
    { steps: `${get('/login', cached)}, ${logIn('ann', cached)}, ${get()}` },
  ],
  [
    '; remove "cache"',
    { config: 'cookies: perIteration', steps: `${get('/login')}, ${logIn('ann', cached)}` },
    { steps: `${get('/login')}, ${logIn()}` },
  ],
  [
    "set it to '${int(timestamp)}'",
    computing('${timestamp}', 'timestamp - t0'),
    computing('${int(timestamp)}', 'timestamp - t0'),
    computing('${timestamp}', 'timestamp - int(t0)'),
    computing('${timestamp}', '"at" + t0'),
  ],
  ["set it to '${int(user)}'", computing('${user}', 'vars.t0 == 0'), computing('${user}', 't0 == null')],
  ["set it to '${int(iteration)}'", computing('${iteration}', 't0 % 2')],
  [
    'write timestamp(t0)',
    computing('${now()}', 'now() - t0 < duration("1s")'),
    computing('${now()}', 'now() - timestamp(t0) < duration("1s")'),
  ],
  ['write int(t0)', computing('${env.PAGES}', 't0 + 1'), computing('${env.PAGES}', 'int(t0) + 1')],
  ['write int(t0)', computing('${formatDate(now(), "unixMs")}', 'timestamp - t0')],
  ['write int(n)', { top: "variables: {n: '5'}", steps: get('/${randomInt(1, n)}') }, { top: 'variables: {n: 5}' }],
  [
    'getMilliseconds',
    computing('${now()}', '(now() - timestamp(t0)).getMilliseconds()'),
    computing('a', 'now().getMilliseconds()'),
    computing('${now()}', 'now() - timestamp(t0) < duration("1500ms")'),
  ],
  ['sends the text $top', { top: 'variables: {top: 5}', steps: get('/?n=$top') }, { steps: get('/?$top=${top}') }],
  [
    '9 is greater than 10',
    { top: 'data: {d: {content: "a,b\\n9,10"}}', steps: get('/', 'if: d.a < d.b') },
    { steps: get('/', 'if: int(d.a) < int(d.b)') },
    { steps: get('/', 'if: string(d.a) < string(d.b)') },
    { top: 'data: {d: {content: "a,b\\nx,y"}}' },
    { top: 'data: {d: {rows: [{a: 9, b: 10}]}}' },
  ],
  [
    '9 + 10 is 910',
    { scenario: 'dataFile: {content: "a,b\\n9,10"}', steps: get('/${a + b}') },
    { steps: get('/${"n" + a + b}') },
  ],
  [
    'sends its body uncompressed',
    { config: 'customHeaders: {Content-Encoding: gzip}', steps: '{request: {method: POST, path: /, json: {}}}' },
    { config: 'customHeaders: {Content-Encoding: identity}' },
    { steps: '{request: {method: POST, path: /, json: {}, headers: {Content-Encoding: null}}}' },
    { steps: get() },
  ],
  ['in id would stay text', { top: "variables: {id: 'hunter2-${uuid}'}" }, { top: "variables: {id: '${price}'}" }],
  ['test data are not templates', { scenario: "dataFile: {rows: [{a: '${env.hunter2}'}]}" }],
  ['no step sets ${hunter}', { config: "customHeaders: {X-Key: 'a${hunter}b'}" }],
  [
    'hides the variable name',
    { top: 'variables: {name: a}', scenario: `dataFile: {${rows}}`, steps: get('/${name}') },
    { others: `{name: b, steps: [${get('/${name}')}]}` },
  ],
  [
    'changes ${n}',
    { top: 'variables: {n: 0}', steps: `{set: {n: '\${n + 1}'}}, ${get('/${n}')}` },
    { scenario: 'onStart: [{set: {n: 0}}]' },
  ],
  [
    'changes ${next}',
    { top: 'variables: {next: a}', steps: get('/${next}', extract('next, keep: true')) },
    { steps: get('/${next}', `${extract('next, keep: true')}, repeat: {times: 3}`) },
  ],
  [
    'add "per: user"',
    { top: `data: {a: {${rows}}}`, scenario: `onStart: [${logIn('${a.name}')}]`, steps: get('/${a.name}') },
    { top: `data: {a: {${rows}, per: user}}` },
    { top: `data: {a: {${rows}, per: iteration}}` },
  ],
  [
    'replace "dataFile"',
    { scenario: `dataFile: {${rows}}, onStart: [${logIn('${name}')}]`, steps: get('/${name}') },
    { steps: get() },
  ],
  [
    'no step sends If-None-Match',
    { config: "customHeaders: {If-None-Match: '${tag}'}", steps: get('/', extract('tag, keep: true')) },
    { scenario: 'onStart: [{set: {tag: none}}]' },
  ],
  [
    '"auth" would send the list',
    { ...oauth('${ids}'), top: 'variables: {ids: [a]}' },
    { config: oauth('X').config!.replace("'X'", "{each: '${ids}'}") },
  ],
  [
    'every request would fetch a new token',
    oauth('${uuid}'),
    oauth('${user}'),
    { ...oauth('${id}'), scenario: "onStart: [{set: {id: '${uuid}'}}]" },
  ],
  [
    'use bodySize',
    { steps: get('/${randomString(200000)}') },
    { steps: get('/${randomString(20)}') },
    { steps: posting('bodySize: 200KB') },
  ],
  [
    '"contentType" takes no variables',
    { steps: posting("multipart: [{name: a, value: b, contentType: 'image/${uuid}'}]") },
  ],
  [
    'its last steps would never run',
    { steps: `${get('/', 'thinkTime: 2m')}, ${get()}` },
    { config: 'gracefulStop: 2m' },
    { steps: `${get()}, ${get('/', 'thinkTime: 2m')}` },
    { steps: `${get('/', 'thinkTime: {min: 1s, max: 4m}')}, ${get()}` },
  ],
  [
    'only the setup logs in',
    { top: `setup: [${logIn()}, {request: {method: POST, path: /products}}]` },
    { config: 'cookies: perIteration' },
    { scenario: 'config: {cookies: perUser}' },
    { others: `{name: off, weight: 0, onStart: [${logIn()}], steps: [${get()}]}` },
  ],
  ['not valid base64', { steps: "{websocket: {path: /}, steps: [{send: {base64: 'hi!'}}]}" }],
  [
    'resolveTargetAddr',
    { config: "resolveTargetAddr: 'www.shop.example:127.0.0.1:80'" },
    { steps: get('http://www.shop.example/') },
  ],
  [
    'its own Content-Type',
    { config: 'customHeaders: {Content-Type: text/xml}', steps: '{request: {method: POST, path: /, json: {}}}' },
    { config: 'customHeaders: {Content-Type: application/ld+json}' },
  ],
  [
    'a UUID is new at each use',
    { steps: `{request: {method: PUT, path: '/\${uuid}'}}, ${get('/${uuid}')}` },
    { scenario: 'dataFile: {rows: [{uuid: a}]}' },
  ],
  ['every request would fetch a new token', oauth('${"n-" + uuid}'), oauth('${timestamp / 3600000}')],
  ['every request would fetch a new token', oauth('${timestamp}'), oauth('$${timestamp}')],
  [
    'a UUID is new at each use',
    { steps: `{request: {method: PUT, path: '/\${user > 0 ? uuid : ""}'}}, ${get('/${user > 0 ? uuid : ""}')}` },
  ],
  ['use bodySize', { steps: get('/${randomString((200000))}') }, { steps: get('/${"randomString(999999)"}') }],
  ['use bodySize', { steps: get('/${randomString(0x30000, "ab")}') }, { steps: get('/${randomString(200000 / 100)}') }],
  [
    'loses the spelling',
    { top: 'variables: {v: 1.10}', steps: get('/${urlEncode(vars.v)}') },
    { steps: get('/${v}/${"urlEncode(v)"}') },
    { steps: get('/${v}/${["a"].map(v, urlEncode(v))[0]}') },
  ],
  ['without its spelling', { top: 'variables: {a: [1.10]}', steps: get('/${a.join(")")}') }],
  [
    'without its spelling',
    { top: 'variables: {a: {v: 2.0, n: 2}}', steps: `{set: {b: '\${a["v"]}'}}, ${get('/${b}')}` },
    { steps: `{set: {b: '\${a["n"]}'}}, ${get('/${b}')}` },
  ],
  ['as a number', computing('${formatDate(now(), "YYYY)")}', 't0 * 2'), computing('${string(1).size()}', 't0 * 2')],
  ['as a time', computing('${ now( ) + duration("1s") }', 'now() - t0')],
  ['as a number', computing('${timestamp}', '1 - vars . t0'), computing('${timestamp}', 'has( vars.t0 )')],
  [
    'leaves out the whole seconds',
    computing('${now()}', '(now() - timestamp(string(t0))).getMilliseconds()'),
    computing('${now()}', '(now() - timestamp(t0) + now()).getMilliseconds()'),
  ],
  [
    'drops the remainder',
    { steps: get('/', `timeout: '\${size("abcde") / 2}s'`) },
    { steps: get('/', `timeout: '\${int(size("abcde") / 2.0)}s'`) },
  ],
  [
    'every iteration begins with its first value again',
    { ...oauth('${n}'), top: 'variables: {n: a}', steps: get('/', extract('n, keep: true')) },
    { steps: `${get('/', extract('n, keep: true'))}, ${get()}` },
  ],
  [
    "sends the text $verb (for the text, write ${'$verb'}); for the value of the variable, write ${verb}",
    { top: 'variables: {verb: GET}', steps: '{request: {method: $verb, path: /}}' },
    { top: '' },
  ],
];
