import { TuttiError } from '../../../lib/errors.ts';
import { formatOfMeasurements, withoutNewerFields } from '../../../load/measure/encoding/newer-fields.ts';
import { withFileName } from '../../../load/plan/plan-files.ts';
import type { Plan } from '../../../load/plan/plan.ts';
import { newestRules } from '../../../load/result/compat/counting-rules.ts';
import type { RunAnnotations } from '../annotations.ts';
import type { CommandBody, CommandResult } from '../commands.ts';
import { formatOf } from './formats.ts';
import { templatesFormat } from './literal-fields.ts';
import { lossBy } from './format-readers.ts';
import { toLiteralFields, withJsonSpelling, withoutWarningCodes } from '../../../load/plan/stored.ts';
import type { Log } from '../../../lib/log.ts';

// Proposes commands in the newest form that every member can read.

type Submission = Extract<CommandBody, { kind: 'submitRun' }>;

interface Proposer {
  readonly log: Log;
  /** Rejects with UPGRADE_NEEDED if a member could not read the command. */
  readonly propose: (command: CommandBody) => Promise<CommandResult>;
}

interface RunDetails {
  /** Members before version 0.4 cannot read it. */
  readonly fileName: string | undefined;
  /** Members before version 0.5 cannot read them, and those before 0.7 only the texts of the warnings. */
  readonly forReports: Pick<Plan, 'warnings' | 'shownTarget'>;
  /** Members before version 0.7 cannot read them. */
  readonly annotations?: RunAnnotations;
  /** Whether the plan itself has warnings, as it does whenever the parser has escaped literal text. */
  readonly hasWarnings: boolean;
}

const needsUpgrade = (thrown: unknown): boolean => TuttiError.from(thrown).code === 'UPGRADE_NEEDED';

/** Proposes a run with the newest rules that every member knows. Rejects with UPGRADE_NEEDED if its plan is too new. */
export function proposeRun(
  { log, propose }: Proposer,
  command: Submission,
  { fileName, forReports, annotations = {}, hasWarnings }: RunDetails,
): Promise<CommandResult> {
  const named = { ...command, plan: withFileName(command.plan, fileName) };
  const plan = { ...named.plan, ...forReports };
  const whole = { ...named, plan: withoutWarningCodes(plan) };
  const readableUnder = { 4: whole, 3: named, 2: command, 1: command };
  let proposal = propose({ ...named, plan, ...annotations, rules: newestRules });
  if (Object.keys(annotations).length > 0 || plan.warnings !== undefined) {
    proposal = proposal.catch((thrown: unknown) => {
      if (!needsUpgrade(thrown)) throw thrown;
      return propose({ ...whole, rules: newestRules });
    });
  }
  for (const rules of [4, 3, 2, undefined] as const) {
    proposal = proposal.catch(async (thrown: unknown) => {
      const { code, message: why } = TuttiError.from(thrown);
      if (code !== 'UPGRADE_NEEDED') throw thrown;
      const readable = readableUnder[rules ?? 1];
      const result = await propose({ ...readable, plan: withJsonSpelling(readable.plan), ...(rules && { rules }) });
      if (result.ok && result.runId === command.runId)
        log.warn({ run: command.runId, why }, `counting the run by the old rules: ${lossBy(rules)}`);
      return result;
    });
  }
  return proposal.catch((thrown: unknown) => {
    if (!hasWarnings || !needsUpgrade(thrown)) throw thrown;
    // Nodes of version 0.1.0 cannot read the escapes that the parser has added, but run the plan as it was written.
    const asWritten = { ...command, plan: toLiteralFields(command.plan) };
    if ((formatOf(asWritten)?.number ?? 0) >= templatesFormat) throw thrown;
    return propose(asWritten);
  });
}

/**
 * Proposes a batch of intervals. While a member cannot read its newest fields, drops them rather than delay the rest.
 * Every member reads the format that the log already has.
 */
export async function proposeIntervals(
  proposer: Proposer & { readonly state: () => { readonly format: number } },
  command: Extract<CommandBody, { kind: 'countIntervals' }>,
): Promise<CommandResult> {
  try {
    return await proposer.propose(command);
  } catch (thrown) {
    if (!needsUpgrade(thrown)) throw thrown;
    const newest = formatOfMeasurements(command.regions.flatMap(({ measurements }) => measurements));
    if (newest <= proposer.state().format) throw thrown;
    const regions = command.regions.map((region) => ({
      ...region,
      measurements: withoutNewerFields(region.measurements, newest - 1),
    }));
    return proposeIntervals(proposer, { ...command, regions });
  }
}
