import { describe, expect, it } from 'vitest';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { Origin } from '../../../../../node/src/load/generator/http/origin.ts';
import { toHttp1 } from '../../../../../node/src/load/generator/http/request.ts';
import { seededRandom } from '../../../../../node/src/load/generator/scenario/values/random.ts';
import { RequestTemplate } from '../../../../../node/src/load/generator/protocols/request/request-template.ts';
import { inStep, planOf } from '../../plan/a-plan.ts';
import { someVariables } from '../scenario/a-response.ts';

const extract = ['id', 'name', 'order', 'list'].map((name) => `{type: header, name: ${name}, header: X}`).join(', ');

/** Sends the second step of a plan. The first extracts `id`, `name`, `order` and `list`. */
function send(request: string, customHeaders = ''): Request | null {
  const text = inStep(`extract: [${extract}]\n`).replace(
    'load:',
    `${customHeaders === '' ? '#' : `  customHeaders: '${customHeaders}'\n`}\nload:`,
  );
  const plan = planOf(
    `${text}      - request:\n          method: POST\n          path: /\n${request.replaceAll(/^/gm, '          ')}\n`,
  );
  const template = new RequestTemplate(
    plan,
    plan.scenarios[0]!.steps[1]!,
    { isHead: false, keepBody: false, keepHeaders: HeaderSelection.none },
    (url) => new Origin(url),
  );
  const variables = someVariables({ name: 'O"Brien & ö', id: '007' });
  variables.set('order', '8412345678901234567', true);
  variables.set('list', '[1,"2"]', true);
  const rendered = template.render(variables, seededRandom(1));
  const bytes = rendered === null ? undefined : toHttp1(rendered);
  if (bytes === undefined) return null;
  const end = bytes.indexOf('\r\n\r\n');
  const headers = bytes
    .toString('latin1', 0, end)
    .split('\r\n')
    .slice(1)
    .map((line) => line.split(': ', 2) as [string, string]);
  const body = bytes.subarray(end + 4);
  expect(new Map(headers).get('Content-Length')).toBe(String(body.length));
  return new Request('http://shop.example', { method: 'POST', headers, body });
}

/** Node.js reads forms as browsers do. It discourages that only for servers. */
// oxlint-disable-next-line typescript/no-deprecated
const formOf = (request: Request): Promise<FormData> => request.formData();
const typeOf = (request: Request | null): string | null | undefined => request?.headers.get('content-type');

describe('a JSON body', () => {
  it('is what the YAML says, and numbers keep their spelling', async () => {
    const request = send(`json:
  id: 8412345678901234567
  price: 10.50
  code: 0x10
  text: "10.50"
  flags: [true, null, {}]`);
    expect(typeOf(request)).toBe('application/json');
    expect(await request!.text()).toBe(
      '{"id":8412345678901234567,"price":10.50,"code":"0x10","text":"10.50","flags":[true,null,{}]}',
    );
  });

  it('takes values with the type that they had', async () => {
    const request = send(`json:
  order: "\${order}"
  list: \${list}
  name: \${name}
  inside: "Order \${order} of \${name}, $\${id}"
  quoted: "\${iteration}"
  plain: \${iteration}
  zeros: \${id}
  "\${order}": 1`);
    expect(await request!.text()).toBe(
      '{"order":8412345678901234567,"list":[1,"2"],"name":"O\\"Brien & ö",' +
        '"inside":"Order 8412345678901234567 of O\\"Brien & ö, ${id}",' +
        '"quoted":"17","plain":17,"zeros":"007","8412345678901234567":1}',
    );
  });

  it('can be a single value or null', async () => {
    expect(await send('json: ${order}')!.text()).toBe('8412345678901234567');
    expect(await send('json: null')!.text()).toBe('null');
  });
});

describe('a form', () => {
  it('is URL-encoded, and repeats the name of a list', async () => {
    const request = send('form: {user: "${name}", "item[${id}]": 1.50, tag: [a b, ö]}');
    expect(typeOf(request)).toBe('application/x-www-form-urlencoded');
    expect([...(await formOf(request!))]).toEqual([
      ['user', 'O"Brien & ö'],
      ['item[007]', '1.50'],
      ['tag', 'a b'],
      ['tag', 'ö'],
    ]);
  });
});

describe('a multipart form', () => {
  it('has fields and files', async () => {
    const request = send(`multipart:
  - {name: user, value: "\${name}"}
  - {name: 'a"b', value: 1.50}
  - {name: doc, value: "id\\n\${id}\\n", filename: 'ids "\${id}".csv', contentType: text/csv}
  - {name: raw, value: x, filename: ü}`);
    const form = await formOf(request!);
    expect([form.get('user'), form.get('a"b')]).toEqual(['O"Brien & ö', '1.50']);
    const [doc, raw] = [form.get('doc') as File, form.get('raw') as File];
    expect([doc.name, doc.type, await doc.text()]).toEqual(['ids "007".csv', 'text/csv', 'id\n007\n']);
    expect([raw.name, raw.type]).toEqual(['ü', 'application/octet-stream']);
  });

  it('is not sent if a value could end its part', () => {
    const boundary = /boundary=(.*)/.exec(typeOf(send('multipart: [{name: a, value: b}]'))!)![1]!;
    expect(send(`multipart: [{name: a, value: "--${boundary}--"}]`)).toBeNull();
  });
});

describe('the Content-Type', () => {
  it('is that of the step, if it has one', () => {
    expect(typeOf(send('json: {}\nheaders: {content-type: application/vnd.api+json}'))).toBe(
      'application/vnd.api+json',
    );
    expect(typeOf(send('form: {}\nheaders: {Content-Type: a/b}'))).toBe('a/b');
  });

  it('is the general one for JSON, but not for forms', () => {
    const general = 'Content-Type: application/vnd.api+json';
    expect(typeOf(send('json: {}', general))).toBe('application/vnd.api+json');
    expect(typeOf(send('body: x', general))).toBe('application/vnd.api+json');
    expect(typeOf(send('form: {a: b}', general))).toBe('application/x-www-form-urlencoded');
  });

  it('is left out for a text', () => {
    expect(send('body: "{}"')!.headers.has('content-type')).toBe(false);
  });
});

it.each(['json: {a: "${name}"}', 'form: {a: "${name}"}', 'multipart: [{name: a, value: "${name}"}]'])(
  'a body is not sent without its variables: %s',
  (body) => {
    const plan = planOf(`${inStep(`extract: [${extract}]\n`)}      - request: {method: POST, path: /, ${body}}\n`);
    const options = { isHead: false, keepBody: false, keepHeaders: HeaderSelection.none };
    const template = new RequestTemplate(plan, plan.scenarios[0]!.steps[1]!, options, (url) => new Origin(url));
    expect(template.render(someVariables(), seededRandom(1))).toBeNull();
  },
);
