/** Reports on a changed configuration: one line while it is invalid or waits, and all of its problems in the help. */

import { problemLine } from '../model/problem.ts';
import { plural } from '../model/text/durations.ts';
import type { AppState, ConfigStatus, Notice, Reloaded } from '../state/state.ts';

/** Why the changed configuration is not used: its first problem. */
export const keptText = ({ problems: [first] }: Extract<ConfigStatus, { readonly kind: 'bad' }>): string =>
  `old configuration kept: ${first === undefined ? 'it is wrong' : problemLine(first)}`;

/** Status text for a changed configuration that is not active. */
export const configStatusText = (status: ConfigStatus): string =>
  status.kind === 'bad' ? keptText(status) : `the new configuration takes effect when ${status.until}`;

/**
 * The reply to an operator who had the configuration read. There is none for a new configuration that applies: every
 * such change is announced elsewhere, whatever caused it.
 */
export const reloadedNotice = (
  reloaded: Reloaded,
  { config }: Pick<AppState, 'config'>,
): Pick<Notice, 'text' | 'tone'> | undefined => {
  switch (reloaded) {
    case 'holds':
      return undefined;
    case 'unchanged':
      return { text: 'the configuration is unchanged', tone: 'info' };
    case 'waits':
      // What it waits for is on a line of its own, as the problems are.
      return { text: 'the new configuration does not take effect yet', tone: 'info' };
    case 'bad': {
      const count = config?.kind === 'bad' ? config.problems.length : 1;
      return { text: `${plural(count, 'mistake')}: the old one is kept`, tone: 'bad' };
    }
    default:
      return reloaded satisfies never;
  }
};
