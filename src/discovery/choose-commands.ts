/**
 * Chooses the health checks of a discovered service that run a command on its node. The description of its software
 * lists the commands, and each is tried once.
 */
import { withRemedyText } from '../model/blind-spot.ts';
import { isWithheld } from '../model/checks/failures.ts';
import { NO_PORT } from '../model/checks/kinds.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { type ChosenCheck, type ProbedMember, probeTargetOf } from './chosen-check.ts';
import type { DraftService } from './draft.ts';

/** The account lacks a right, which says nothing about the service. */
const FORBIDDEN = /permission denied|not authori[sz]ed/iu;

/**
 * Chooses the command checks that complement the port checks in `portChecks`. A failing command is used too, because
 * discovery may run during an incident, unless its description names a setting that explains the failure
 * (`blindSpots`). A command with the id of a working port check is only a fallback, and is skipped.
 */
export const chooseCommands = (
  { name, software }: Pick<DraftService, 'name' | 'software'>,
  member: ProbedMember,
  portChecks: readonly ChosenCheck[],
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[]> =>
  Promise.all(
    (software?.commands ?? [])
      .filter(({ id }) => !portChecks.some(({ check, isOff }) => check.id === id && !isOff))
      .map(async (command): Promise<ChosenCheck> => {
        const check = { ...command, port: NO_PORT };
        const result = await prober.probe(probeTargetOf(name, member, check), signal);
        if (isWithheld(result))
          return { check, source: `its usual check; it does not run on ${member.node} now` };
        const { kind, detail = '' } = result.ok ? {} : result.failure;
        const advice = software?.blindSpots?.[check.id];
        const reason = `its check ${check.id} cannot run on ${member.node}: ${detail}`;
        const source =
          (kind === 'status' && advice) ||
          withRemedyText(reason, 'install the program there, or let the ssh account run it');
        // The kind `status` means that the command has run and failed.
        const isSetupProblem = kind === 'status' && (advice !== undefined || FORBIDDEN.test(detail));
        if (kind === 'not-run' || isSetupProblem) return { check, source, isOff: true };
        return { check, source: `${member.node} can run it` };
      }),
  );
