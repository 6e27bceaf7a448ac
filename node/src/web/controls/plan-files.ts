import { sum } from '../../lib/sum.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { formatBytes } from '../../lib/text/format-number.ts';
import type { DataFile, Draft } from '../connection/handover.ts';

/** Reads the files that the user opens or drops, and packs a plan with its files for the API. */

export const bytesOf = ({ base64 }: DataFile): number => Math.floor((base64.replace(/=+$/, '').length * 3) / 4);

/**
 * Adds files to the draft: a plan replaces the plan, and any other file travels with it. Rejects with a message for
 * the user if a file is too large or unreadable, or if the plan is not text.
 */
export async function withFiles(draft: Draft, added: readonly File[]): Promise<Partial<Draft>> {
  const yaml = added.filter(({ name }) => /\.ya?ml$/i.test(name));
  const isList = await Promise.all(
    yaml.map(async (file) => file.size <= planLimits.textBytes && holdsList(await textOf(file))),
  );
  const [plan, another] = yaml.filter((_, at) => !isList[at]);
  if (plan && another) throw new Error(`${plan.name} and ${another.name} are both plans; choose one.`);
  if (plan && plan.size > planLimits.textBytes)
    throw new Error(`${plan.name} is ${formatBytes(plan.size)}, but a plan can be at most 1 MiB.`);
  const data = added.filter((file) => file !== plan);
  const kept = draft.files.filter(({ name }) => !data.some((file) => file.name === name));
  const bytes = sum([...kept.map(bytesOf), ...data.map(({ size }) => size)]);
  if (bytes > planLimits.filesBytes)
    throw new Error(
      `The files total ${formatBytes(bytes)}, but a plan can include at most 4 MiB of files. Put large files into CLUSTER_FILES_DIR on every node, or start the plan with tutti run.`,
    );
  return {
    planText: plan ? await textOf(plan) : draft.planText,
    fileName: plan?.name ?? draft.fileName,
    files: [...kept, ...(await Promise.all(data.map(dataFileOf)))],
  };
}

async function bytesIn(file: File): Promise<Uint8Array> {
  try {
    return new Uint8Array(await file.arrayBuffer());
  } catch (error) {
    throw new Error(`${file.name} cannot be read; add files, not folders.`, { cause: error });
  }
}

async function textOf(file: File): Promise<string> {
  const bytes = await bytesIn(file);
  const encoding = { 0xff: 'utf-16le', 0xfe: 'utf-16be' }[bytes[0] ?? 0] ?? 'utf-8';
  try {
    // A text area turns all line ends into \n. The text must match, or the positions of problems would be off.
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(/\r\n?/g, '\n');
  } catch (error) {
    throw new Error(`${file.name} is not UTF-8 text; save the file as UTF-8.`, { cause: error });
  }
}

async function dataFileOf(file: File): Promise<DataFile> {
  const characters = Array.from(await bytesIn(file), (byte) => String.fromCharCode(byte));
  return { name: file.name, base64: btoa(characters.join('')) };
}

/** Returns the body of `POST /config` and `POST /validate`. */
export function planBody(planText: string, files: readonly DataFile[]): FormData {
  const form = new FormData();
  // The plan is sent as a file, because browsers change the line ends in a text field.
  form.append('plan', new Blob([planText]), 'plan.yaml');
  for (const { name, base64 } of files)
    form.append('data', new Blob([Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))]), name);
  return form;
}

/** A plan is a mapping, while a file that it includes is a list of steps. */
const holdsList = (yaml: string): boolean => /^(?:-\s|\[)/.test(yaml.replace(/#.*|^---|^%.*/gm, '').trimStart());

/** Makes a draft of the response to `GET /plan/text`. A text area has only \n, and problems must point to its positions. */
export const copiedPlan = ({ plan, run_id }: { readonly plan?: string; readonly run_id?: string }): Partial<Draft> => ({
  planText: plan!.replace(/\r\n?/g, '\n'),
  fileName: '',
  copyOf: run_id,
});
