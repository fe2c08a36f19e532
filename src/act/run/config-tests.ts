/**
 * Runs the configuration tests that may change a node. They run only after the confirmation and the audit record, and
 * before any drain or command.
 */

import type { Clock } from '../../lib/clock.ts';
import type { Plan } from '../../model/action.ts';
import type { ConfigTestResult } from '../../model/config-test.ts';
import { shellOn } from '../../observe/collect/shell.ts';
import { runTestCommand } from '../../observe/software/config-tests.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import type { ActionEnd } from '../outcome/goal.ts';
import { configTestProblem } from '../plan/config-tests.ts';
import { RECHECK_AFTER_MS } from './fresh-results.ts';

type TestRequest = {
  /** The tests as the audit record lists them. */
  readonly tests: readonly ConfigTestResult[];
  /** The sudo password, if one is needed. */
  readonly input: string | undefined;
  readonly signal: AbortSignal;
  /** Polls the cluster, and resolves with the objections to the plan. */
  readonly checkAgain: () => Promise<readonly string[]>;
  readonly onProgress: (message: string) => void;
};

const ONLY_TESTED = 'only the configuration test was sent';

/** Resolves with the end of the action if its commands must not be sent. Never rejects. */
export const runPendingTests = async (
  clock: Clock,
  { target }: Plan,
  connection: SshConnection,
  { tests, input, signal, checkAgain, onProgress }: TestRequest,
): Promise<ActionEnd | undefined> => {
  const pendingTests = tests.flatMap(({ unit, argv }) => (argv ? { unit, argv } : []));
  if (pendingTests.length === 0 || signal.aborted) return undefined;
  onProgress('testing the configuration');
  const startedAtMs = clock.monotonic();
  const problems: string[] = [];
  for (const { unit, argv } of pendingTests) {
    const outcome = await runTestCommand(shellOn(connection, { signal }), { argv, input });
    if (outcome.state !== 'passed') problems.push(configTestProblem(target.node, { unit, ...outcome }));
  }
  if (problems.length === 0 && clock.monotonic() - startedAtMs > RECHECK_AFTER_MS)
    problems.push(...(await checkAgain()));
  if (signal.aborted) return { outcome: 'cancelled', message: `cancelled; ${ONLY_TESTED}` };
  return problems.length === 0
    ? undefined
    : { outcome: 'refused', message: [...problems, ONLY_TESTED].join('; ') };
};
