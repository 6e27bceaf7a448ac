import type { SerializedError } from 'vitest';
import type { Reporter, TestCase, TestModule, TestSuite } from 'vitest/node';
import { messageLength } from './test-report.ts';

/** Prints why a test failed as soon as it has. Vitest's own reporter does so at the end, which may be an hour later. */
export default class FailureReporter implements Reporter {
  onTestCaseResult(test: TestCase): void {
    const { state, errors } = test.result();
    if (state === 'failed') print(`${test.module.relativeModuleId}: ${test.fullName}`, errors);
  }

  /** A suite has errors of its own if one of its hooks failed. */
  onTestSuiteResult(suite: TestSuite): void {
    print(`${suite.module.relativeModuleId}: ${suite.fullName}`, suite.errors());
  }

  /** A file has errors of its own if it did not load, or if one of its hooks failed. */
  onTestModuleEnd(file: TestModule): void {
    print(file.relativeModuleId, file.errors());
  }
}

function print(name: string, errors: readonly SerializedError[]): void {
  for (const { message, diff, stacks = [] } of errors) {
    const texts = [message, diff].flatMap((text) => (typeof text === 'string' ? [text.slice(0, messageLength)] : []));
    const places = stacks.map(({ file, line }) => `    at ${file}:${line}`);
    console.log([`FAILED ${name}`, ...texts, ...places].join('\n'));
  }
}
