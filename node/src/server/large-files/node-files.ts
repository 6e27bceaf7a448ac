import { rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { RunService } from '../../cluster/coordinator/run-service.ts';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { readBinaryFile } from '../../lib/text/read-text.ts';
import { type CheckPlan, collectPlanFiles, type PlanChecker } from '../../load/parsing.ts';
import {
  fileAt,
  isOutside,
  noFiles,
  normalized,
  type PlanFiles,
  withoutNamesakes,
} from '../../load/plan/plan-files.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { Settings } from '../../settings/schema.ts';
import { objectAddress } from '../clients/gcs-access.ts';
import { LargeFiles } from './large-files.ts';
import { bucketPlace, type FilePlace, folderPlace, unreadable } from './places.ts';

/** The files that a node reads itself. */
export interface NodeFiles {
  /** The large files next to the plan of the node's source, and in CLUSTER_FILES_DIR. */
  readonly large: LargeFiles;
  /** Reads a file in CLUSTER_FILES_DIR, as a `FileReader` does. */
  readonly readOffered: (path: string, signal: AbortSignal) => Promise<Buffer | 'tooLarge' | null>;
  /** Adds the files from CLUSTER_FILES_DIR that a client has not sent with its plan. */
  readonly complete: (planText: string, sent: PlanFiles, signal: AbortSignal) => Promise<PlanFiles>;
  /** Deletes all downloads, including those that a killed process left behind. Needs the lock of the data directory. */
  readonly removeDownloads: () => Promise<void>;
  readonly close: () => Promise<void>;
}

/** Rejects with SETTINGS_INVALID if the settings do not name the object of a plan in Cloud Storage. */
export async function openNodeFiles(settings: Settings, filesNamedIn: PlanChecker['filesNamedIn']): Promise<NodeFiles> {
  const downloads = join(resolve(settings.dataDirectory), 'plan-downloads');
  const offered = settings.filesDirectory === null ? [] : [folderPlace(resolve(settings.filesDirectory))];
  const beside = await placesOfSource(settings, downloads);
  const large = new LargeFiles([...beside, ...offered]);
  // A client must not learn the digests of the files next to the source's plan, because those files may be private.
  const forClients = beside.length === 0 ? large : new LargeFiles(offered);
  const readOffered: NodeFiles['readOffered'] = async (path, signal) => {
    const found = isOutside(path) ? null : await offered[0]?.find(normalized(path), signal);
    if (found == null) return null;
    if (found.bytes > planLimits.filesBytes) return 'tooLarge';
    const { location } = await found.fetch(signal);
    return readBinaryFile(location, planLimits.filesBytes, signal).catch((error: unknown) => {
      throw unreadable(found.name, error);
    });
  };
  const removeDownloads = (): Promise<void> => rm(downloads, { recursive: true, force: true });
  return {
    large,
    readOffered,
    async complete(planText, sent, signal) {
      if (offered.length === 0) return sent;
      return collectPlanFiles(
        async (known) => {
          const named = await filesNamedIn(planText, known);
          const unambiguous = withoutNamesakes(
            sent,
            named.map(({ path }) => path),
          );
          return named.filter(({ path }) => fileAt(unambiguous, path) === null);
        },
        { read: (path) => readOffered(path, signal), summarize: (file) => forClients.summarize(file, signal) },
        sent,
      );
    },
    removeDownloads,
    close() {
      large.close();
      forClients.close();
      return removeDownloads();
    },
  };
}

async function placesOfSource(settings: Settings, downloads: string): Promise<readonly FilePlace[]> {
  const { configFile, configSource } = settings;
  if (configSource === 'file' && configFile !== null) return [folderPlace(dirname(resolve(configFile)))];
  if (configSource !== 'gcs') return [];
  return [bucketPlace(await objectAddress(settings), downloads, { clock: systemClock, random: Math.random })];
}

/** Wraps a plan check so that it refuses large files outside the plan's folder, where no node looks. */
export function withPathCheck(check: CheckPlan): CheckPlan {
  return async (planText, fileName = 'plan', files) => {
    const plan = await check(planText, fileName, files);
    const outside = plan.largeFiles?.find(({ path }) => isOutside(path));
    if (outside === undefined) return plan;
    throw new TuttiError(
      'PLAN_INVALID',
      `${fileName}: ${outside.path} is too large to travel with the plan, and nodes read no files outside their folder; move it into the folder of the plan or below it`,
    );
  };
}

const never = new AbortController().signal;

/** Lets the plans that clients submit or validate use the files in CLUSTER_FILES_DIR. */
export function withOfferedFiles(runs: RunService, { complete }: NodeFiles): RunService {
  const completed = async <Request extends { readonly planText: string; readonly files?: PlanFiles }>(
    request: Request,
    signal = never,
  ): Promise<Request> => {
    const files = await complete(request.planText, request.files ?? noFiles, signal);
    return Object.keys(files).length === 0 ? request : { ...request, files };
  };
  return {
    ...runs,
    submit: async (submission, signal) => runs.submit(await completed(submission, signal), signal),
    validate: async (request) => runs.validate(await completed(request)),
  };
}
