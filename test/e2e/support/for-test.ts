import { onTestFinished } from 'vitest';
import { TestCluster } from './cluster.ts';
import { type Recorder, startRecorder } from './recorder.ts';

/** Prepares a cluster that ends with the current test. If the test fails, the last lines of its nodes are printed. */
export async function clusterForTest(size: number): Promise<TestCluster> {
  const cluster = await TestCluster.prepare(size);
  onTestFinished(({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`${task.name}\n${cluster.processes.lastWords()}\n`);
    return cluster.stop();
  });
  return cluster;
}

/** Starts a recorder that ends with the current test. */
export async function recorderForTest(): Promise<Recorder> {
  const recorder = await startRecorder();
  onTestFinished(() => recorder.stop());
  return recorder;
}
