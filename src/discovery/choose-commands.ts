/** Finds out which commands of known software a node can run. */
import { withRemedyText } from '../model/blind-spot.ts';
import { NO_PORT } from '../model/checks/kinds.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { type AskedNode, type ChosenCheck, targetOf } from './choose-checks.ts';
import type { DraftService } from './draft.ts';

/** The account lacks a right, which says nothing about the service. */
const FORBIDDEN = /permission denied|not authori[sz]ed/iu;

/**
 * Chooses the command checks that complement the port checks in `others`. A failing command is used too, because
 * discovery may run during an incident, unless its description names a setting that explains the failure
 * (`unanswered`). A command with the id of a working port check is only a fallback, and is skipped.
 */
export const chooseCommands = (
  { name, known }: Pick<DraftService, 'name' | 'known'>,
  asked: AskedNode,
  others: readonly ChosenCheck[],
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[]> =>
  Promise.all(
    (known?.commands ?? [])
      .filter(({ id }) => !others.some(({ check, isOff }) => check.id === id && !isOff))
      .map(async (command): Promise<ChosenCheck> => {
        const check = { ...command, port: NO_PORT };
        const result = await prober.probe(targetOf(name, asked, check), signal);
        const { kind, detail = '' } = result.ok ? {} : result.failure;
        const advice = known?.unanswered?.[check.id];
        const why = `its check ${check.id} cannot run on ${asked.node}: ${detail}`;
        const source =
          (kind === 'status' && advice) ||
          withRemedyText(why, 'install the program there, or let the ssh account run it');
        if (kind === 'not-run' || (kind === 'status' && (advice !== undefined || FORBIDDEN.test(detail))))
          return { check, source, isOff: true };
        return { check, source: `${asked.node} can run it` };
      }),
  );
