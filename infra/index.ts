import { log, runtime } from '@pulumi/pulumi';
import { isPlainUp } from './src/plain-up/context.ts';
import { withdrawEarlierVerdict } from './src/pulumi/earlier-verdict.ts';
import { ConfiguredTest } from './src/pulumi/stack.ts';

await withdrawEarlierVerdict();
const outputs = await new ConfiguredTest().stackOutputs();
export const { project, stack, clusterNodes, plan, planValues, results, keepResults, keys, network } = outputs;
export const { status, stop, profile, uploadProfile, idleMinutes = null, strictBaseline } = outputs;
export const { verdict, verdictLink, verdictSummary, exitCode, reports } = outputs;
export const { nodes, timings, cost, cloudRun, serviceAccount, apiToken, next } = outputs;
export const { googleAudiences, signsTokens, allowsCode, monitoredProjects = null } = outputs;

if (!runtime.isDryRun() && (!isPlainUp() || keys === 'external')) void log.info(`next: ${next}`);
