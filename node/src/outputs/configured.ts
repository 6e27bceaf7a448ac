import { systemClock } from '../lib/clock.ts';
import type { Log } from '../lib/log.ts';
import type { Output } from '../load/running.ts';
import type { Environment } from '../settings/fields.ts';
import { readOtlpSettings } from '../settings/outputs.ts';
import type { Settings } from '../settings/schema.ts';

/** Where the samples go: into the file of `tutti run --samples`, or into the SAMPLES_DIR of this node. */
export type SamplesPlace = { readonly file: string | undefined } | { readonly node: () => string };

/** Returns the outputs that the settings turn on, and loads the code of no others. Rejects with SETTINGS_INVALID. */
export async function configuredOutputs(
  settings: Settings,
  environment: Environment,
  samples: SamplesPlace,
  log: Log,
): Promise<readonly Output[]> {
  const outputs: Output[] = [];
  const options = { clock: systemClock, log };
  const { otlp, samplesDirectory: directory, samplesMaxMib: maxMib } = settings;
  if (otlp) {
    const { otlpOutput } = await import('./otlp/otlp-output.ts');
    const { credentialsFor, pushByHttp } = await import('./otlp/collector.ts');
    const otlpSettings = readOtlpSettings(environment);
    for (const warning of otlpSettings.warnings) log.warn({}, warning);
    const push = pushByHttp(otlpSettings, systemClock, await credentialsFor(otlpSettings));
    outputs.push(otlpOutput({ ...options, settings: otlpSettings }, push));
  }
  if ('file' in samples && samples.file !== undefined) {
    const { samplesToFile } = await import('./samples.ts');
    outputs.push(await samplesToFile(samples.file, options));
  }
  if ('node' in samples && directory !== null) {
    const { samplesToFolder } = await import('./samples.ts');
    outputs.push(await samplesToFolder({ directory, maxMib, node: samples.node, unixMs: Date.now }, options));
  }
  return outputs;
}
