import { Busboy } from '@fastify/busboy';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { z } from 'zod';
import type { PlanSubmission } from '../../cluster/coordinator/run-service.ts';
import { clip } from '../../lib/text/clip.ts';
import { decodePlan } from '../../lib/text/decode-text.ts';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import {
  dataFormats,
  filesSizeProblem,
  type FileSummary,
  type PlanFiles,
  travellingBytes,
} from '../../load/plan/plan-files.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { isSecretName } from '../../load/syntax/template.ts';
import { planContentTypes } from './http/access.ts';
import { badRequest } from './http/errors.ts';
import { sum } from '../../lib/sum.ts';
import { timeDoubtKinds } from '../../load/plan/row-times.ts';

/** A plan as a client sent it. */
export type SubmittedPlan = Pick<PlanSubmission, 'planText' | 'files' | 'passed'>;

const formType = 'multipart/form-data';
const maxPassedKiB = 64;
/** Leaves room for the headers of the parts. */
const maxFormBytes = planLimits.textBytes + planLimits.filesBytes + (maxPassedKiB + 256) * 1024;

/** A plan can name a file in each step and in each part of a form, but nobody sends more than a few. */
const maxParts = 1_000;

/** Accepts bodies that consist of a plan, or of a form with a plan and its files. */
export function acceptPlans(server: FastifyInstance): void {
  const options = { parseAs: 'buffer' as const };
  server.addContentTypeParser(planContentTypes, options, (_request, body, done) => done(null, body));
  server.addContentTypeParser(formType, { ...options, bodyLimit: maxFormBytes }, (_request, body, done) =>
    done(null, body),
  );
}

/** Reads the plan and its files from a request. Rejects with PLAN_INVALID, or with 400 if a form has no plan. */
export async function submittedPlan(request: FastifyRequest, fileName = 'plan'): Promise<SubmittedPlan> {
  const body = request.body as Buffer;
  const contentType = request.headers['content-type'] ?? '';
  if (!contentType.trimStart().toLowerCase().startsWith(formType)) return { planText: textOf(body, fileName) };
  const { plan, sent, largeFiles, passedEnv } = await partsOf(body, contentType);
  if (plan === null) throw badRequest('the form has no part with the name "plan"; send one, and a part for each file');
  const contents = [...sent].map(([name, content]) => [name, content.toString('base64')] as const);
  const files = { ...(largeFiles !== null && summariesOf(largeFiles)), ...Object.fromEntries(contents) };
  const problem = filesSizeProblem(travellingBytes(files));
  if (problem !== null) throw new TuttiError('PLAN_INVALID', problem);
  return {
    planText: textOf(plan, fileName),
    ...(Object.keys(files).length > 0 && { files }),
    ...(passedEnv !== null && passedOf(passedEnv)),
  };
}

const variables = z.record(
  z.string().refine((name) => isSecretName(`env.${name}`)),
  z.string().min(1),
);

/** Reads the values of `--pass-env`. */
function passedOf(json: string): Pick<SubmittedPlan, 'passed'> {
  if (Buffer.byteLength(json) > maxPassedKiB * 1024)
    throw new TuttiError(
      'TOO_LARGE',
      `the passed variables have more than ${maxPassedKiB} KiB; put large values into PLAN_ENV_DIR on the nodes`,
    );
  try {
    const entries = Object.entries(variables.parse(JSON.parse(json))).map(
      ([name, value]) => [`env.${name}`, value] as const,
    );
    return entries.length === 0 ? {} : { passed: Object.fromEntries(entries) };
  } catch {
    // The parser's error is left out, because it quotes the secrets.
    throw badRequest('the part "passedEnv" is invalid; send JSON such as {"TOKEN": "text"}, without empty values');
  }
}

const table = z.strictObject({
  columns: z.array(z.string()).min(1).max(planLimits.columns),
  rowCount: z.int().min(1).max(planLimits.rows),
});
const rowCounts = z.strictObject({
  counts: z.array(z.int().min(0)).max(planLimits.timestampSeconds),
  slotsPerSecond: z.literal([1, 10]),
});
const closerLook = z.strictObject({
  tenths: rowCounts.shape.counts.exactOptional(),
  doubts: z
    .array(z.strictObject({ kind: z.enum(timeDoubtKinds), row: table.shape.rowCount.exactOptional() }))
    .max(timeDoubtKinds.length),
});
const summary = z.strictObject({
  bytes: z.int().min(0).max(planLimits.largeFileBytes),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  tables: z.array(
    z
      .strictObject({
        format: z.enum(dataFormats),
        encoding: z.string().nullable(),
        columns: table.shape.columns.exactOptional(),
        timeColumn: z.string().exactOptional(),
        read: z.strictObject({ ok: z.literal(true), value: table }),
        counts: z.strictObject({ ok: z.literal(true), value: rowCounts }).exactOptional(),
        closerLook: closerLook.exactOptional(),
      })
      .refine((each) =>
        [each.counts?.value.counts, each.closerLook?.tenths].every(
          (counts) => counts === undefined || sum(counts) === each.read.value.rowCount,
        ),
      ),
  ),
}) satisfies z.ZodType<FileSummary>;

/** Reads what `tutti submit` sends in place of large files. */
function summariesOf(json: string): PlanFiles {
  try {
    return z.record(z.string(), summary).parse(JSON.parse(json));
  } catch (cause) {
    throw badRequest('the part "largeFiles" is invalid: only `tutti submit` should send it; leave it out', { cause });
  }
}

function textOf(plan: Buffer, fileName: string): string {
  try {
    return decodePlan(plan);
  } catch (error) {
    throw new TuttiError('PLAN_INVALID', `${fileName}: cannot be read: ${messageOf(error)}`, { cause: error });
  }
}

interface FormParts {
  readonly plan: Buffer | null;
  readonly largeFiles: string | null;
  readonly passedEnv: string | null;
  /** The files of the form, by relative path. */
  readonly sent: ReadonlyMap<string, Buffer>;
}

function partsOf(body: Buffer, contentType: string): Promise<FormParts> {
  return new Promise((resolve, reject) => {
    const refuse = (cause: unknown): void =>
      reject(badRequest('the body is not a complete form in multipart/form-data', { cause }));
    const sent = new Map<string, Buffer>();
    let plan: Buffer | null = null;
    let largeFiles: string | null = null;
    let passedEnv: string | null = null;
    try {
      const limits = { fieldSize: maxFormBytes, parts: maxParts };
      const form = new Busboy({ headers: { 'content-type': contentType }, preservePath: true, limits });
      form.on('field', (name, value) => {
        if (name === 'plan') plan = Buffer.from(value);
        else if (name === 'largeFiles') largeFiles = value;
        else if (name === 'passedEnv') passedEnv = value;
        else reject(badRequest(`the part "${clip(name)}" has no file name; send it as a file`));
      });
      form.on('file', (name, stream, fileName) => {
        const chunks: Buffer[] = [];
        stream.on('error', refuse).on('data', (chunk: Buffer) => chunks.push(chunk));
        stream.on('end', () => {
          const content = Buffer.concat(chunks);
          if (name === 'plan') plan = content;
          else if (name === 'passedEnv') passedEnv = content.toString();
          else if (sent.get(fileName)?.equals(content) === false) reject(sameName(fileName));
          else sent.set(fileName, content);
        });
      });
      form.on('partsLimit', () => reject(badRequest(`the form has more than ${maxParts} parts`)));
      form.on('error', refuse).on('finish', () => resolve({ plan, sent, largeFiles, passedEnv }));
      form.end(body);
    } catch (error) {
      // Without a boundary, the constructor throws.
      refuse(error);
    }
  });
}

const sameName = (fileName: string): Error =>
  badRequest(
    `the form has two different files named "${clip(fileName)}"; give each its path in the plan, as in -F 'file=@a/b.csv;filename=a/b.csv'`,
  );
