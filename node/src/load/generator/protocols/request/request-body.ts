import { unpack } from '../../../../lib/packed.ts';
import { convertInPieces, spend, utf8InPieces } from '../../../syntax/expression/budget.ts';
import type { Field, Part, Plan } from '../../../plan/plan.ts';
import { parseTemplate, solePlaceholder, type Template } from '../../../syntax/template.ts';
import type { StreamedBody } from '../../http/request.ts';
import { FieldValues, renderWith } from '../../scenario/values/field-values.ts';
import { JsonTemplate } from '../../scenario/values/json-template.ts';
import { alphanumericBytes, type Random } from '../../scenario/values/random.ts';
import { withEncodedValues } from './query-values.ts';
import { joined, streamedFile } from './streamed-body.ts';
import { checkLength, isStatic, maxBodyLength, type Variables } from '../../scenario/values/variables.ts';
import type { BodySpec } from '../../../plan/steps.ts';
import { bytesIn } from '../../../syntax/expression/values.ts';

/** The body of a step's requests, ready to be rendered. */
export interface RequestBody {
  /** Whether the body is the same in every request. */
  readonly isFixed: boolean;
  /** Describes the body, unless the step has a Content-Type of its own. */
  readonly contentType: string | null;
  /** Whether a single `${...}` is the whole body, which can then be null or empty. */
  readonly isOneValue?: boolean;
  /** Returns null if a value is missing, or if it exceeds a limit. The parameters may be null if `isFixed`. */
  render(variables: Variables | null, random: Random | null): Buffer | StreamedBody | null;
}

type Files = Pick<Plan, 'files' | 'largeFiles'>;

/**
 * Returns null if the step has no body. `type` is the Content-Type that the plan gives it. Throws if a large file that it
 * sends cannot be opened.
 */
export function compileBody({ body, bodyBytes, content }: BodySpec, files: Files = {}, type = ''): RequestBody | null {
  if (bodyBytes !== null)
    return { isFixed: false, contentType: null, render: (_variables, random) => alphanumericBytes(bodyBytes, random!) };
  if (body !== null) {
    // Some clients, such as curl, give that type to JSON and XML too.
    const isForm = /^application\/x-www-form-urlencoded/i.test(type) && /^[^\s{<"]*(?:=|\$\{)/.test(body);
    return textBody(isForm ? withEncodedValues(parseTemplate(body), 'form') : parseTemplate(body));
  }
  switch (content?.type) {
    case undefined:
      return null;
    case 'json': {
      const json = new JsonTemplate(content.text);
      return {
        isFixed: json.isFixed,
        isOneValue: solePlaceholder(json.pieces.filter((piece) => piece !== '')) !== null,
        contentType: 'application/json',
        render: bounded((variables) => bytesOf(json.render(variables))),
      };
    }
    case 'form':
      return formBody(content.fields);
    case 'multipart':
      return multipartBody(content.parts, files);
    case 'file': {
      const bytes = contentOf(files, content.file);
      return { isFixed: true, contentType: fileType, render: () => bytes };
    }
  }
}

function textBody(template: Template): RequestBody {
  return {
    isFixed: isStatic(template),
    isOneValue: solePlaceholder(template) !== null,
    contentType: null,
    render: bounded((variables) => renderBytes(variables, template)),
  };
}

function formBody(fields: readonly Field[]): RequestBody {
  const compiled = fields.map((field) => ({
    name: parseTemplate(field.name),
    values: new FieldValues(field),
    encode: pairEncoder(),
  }));
  return {
    isFixed: compiled.every(({ name, values }) => isStatic(name) && isStatic(values.template)),
    contentType: 'application/x-www-form-urlencoded',
    render: bounded((variables) => {
      const pieces: string[] = [];
      let length = 0;
      for (const field of compiled) {
        const name = renderWith(variables, field.name, maxBodyLength);
        const values = field.values.render(variables, maxBodyLength);
        if (name === null || values === null) return null;
        for (const value of values) {
          const pair = field.encode(name, value);
          checkLength((length += pair.length), maxBodyLength);
          pieces.push(pair);
        }
      }
      return utf8InPieces(pieces.join('&'));
    }),
  };
}

/** Returns a function that encodes a field of a form. It keeps its last result, since most fields never change. */
function pairEncoder(): (name: string, value: string) => string {
  let last = { name: '', value: '', pair: '=' };
  return (name, value) => {
    if (name === last.name && value === last.value) return last.pair;
    const pair = `${convertInPieces(name, formEncoded)}=${convertInPieces(value, formEncoded)}`;
    if (pair.length <= maxKeptPairLength) last = { name, value, pair };
    return pair;
  };
}

const maxKeptPairLength = 64 * 1024;

/** Encodes as URLSearchParams does, which keeps an object for each encoded character until the text is read. */
const formEncoded = (text: string): string =>
  encodeURIComponent(text.toWellFormed()).replace(/%20|[!'()~]/g, (found) =>
    found === '%20' ? '+' : percentEncoded(found),
  );

/** Gives all templates of a body one budget. */
function bounded(render: (variables: Variables | null) => Buffer | StreamedBody | null): RequestBody['render'] {
  return (variables) => (variables === null ? render(null) : variables.bounded(() => render(variables)));
}

/** This text does not occur by accident. A body that does contain it is not sent; large files are not searched. */
const boundary = 'tutti-end-of-part-5d1f0a7c93e84b62';
const hasBoundary = (value: unknown): boolean => Buffer.isBuffer(value) && value.includes(boundary);

/** A form with files (RFC 7578), written as browsers do. */
function multipartBody(parts: readonly Part[], files: Files): RequestBody {
  const compiled = parts.map(({ name, value, each, file, filename, contentType }) => ({
    name: parseTemplate(name),
    value: parseTemplate(value),
    elements: each && new FieldValues({ name, value, each }),
    content: file === undefined ? null : contentOf(files, file),
    filename: filename === undefined ? null : parseTemplate(filename),
    contentType,
  }));
  const safeFiles = new Set(compiled.map(({ content }) => content).filter((content) => !hasBoundary(content)));
  return {
    isFixed: compiled.every(({ name, value, filename }) => [name, value, filename ?? []].every(isStatic)),
    contentType: `multipart/form-data; boundary=${boundary}`,
    render: bounded((variables) => {
      const pieces: (Buffer | StreamedBody)[] = [];
      let length = 0;
      for (const part of compiled) {
        const name = renderWith(variables, part.name);
        const values = part.elements
          ? (part.elements.render(variables)?.map(bytesOf) ?? [null])
          : [part.content ?? renderBytes(variables, part.value)];
        const filename = part.filename === null ? undefined : renderWith(variables, part.filename);
        if (name === null || filename === null) return null;
        const head = partHead(name, filename, part.contentType);
        for (const value of values) {
          if (value === null) return null;
          if (!safeFiles.has(value) && hasBoundary(value))
            return variables && variables.refuse(part.value, 'contains the boundary of the multipart form');
          checkLength((length += head.length + (part.content === null ? value.length : 0)), maxBodyLength);
          pieces.push(head, value, lineEnd);
        }
      }
      return joined([...pieces, Buffer.from(`--${boundary}--\r\n`)]);
    }),
  };
}

function partHead(name: string, filename: string | undefined, contentType: string | undefined): Buffer {
  const file = filename === undefined ? '' : `; filename="${inQuotes(filename)}"`;
  const type = contentType ?? (filename === undefined ? undefined : fileType);
  const disposition = `Content-Disposition: form-data; name="${inQuotes(name)}"${file}\r\n`;
  const typeLine = type === undefined ? '' : `Content-Type: ${type}\r\n`;
  return Buffer.from(`--${boundary}\r\n${disposition}${typeLine}\r\n`);
}

const lineEnd = Buffer.from('\r\n');
const fileType = 'application/octet-stream';

function contentOf({ files, largeFiles }: Files, position: number): Buffer | StreamedBody {
  const { content, large } = files![position]!;
  return large === undefined ? unpack(content) : streamedFile(largeFiles![large]!);
}

const percentEncoded = (ascii: string): string => `%${ascii.charCodeAt(0).toString(16).padStart(2, '0').toUpperCase()}`;

const inQuotes = (text: string): string => convertInPieces(text, (piece) => piece.replace(/["\r\n]/g, percentEncoded));

const bytesOf = (text: string | null): Buffer | null => (text === null ? null : utf8InPieces(text));

/** A template that is just one variable sends the bytes of a function as they are. */
function renderBytes(variables: Variables | null, template: Template): Buffer | null {
  const [first] = template;
  if (template.length !== 1 || typeof first !== 'object')
    return bytesOf(renderWith(variables, template, maxBodyLength));
  const value = variables?.lookUp(first.variable);
  if (value === undefined) return null;
  spend(value.text.length);
  return value.isBytes ? bytesIn(value) : bytesOf(value.text);
}
