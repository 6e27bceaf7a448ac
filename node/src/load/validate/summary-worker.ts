import { parentPort, workerData } from 'node:worker_threads';
import { summarizeFile } from './summarize-file.ts';

// The main module of a thread that summarizes one large file and ends.
parentPort!.postMessage(summarizeFile(...(workerData as Parameters<typeof summarizeFile>)));
