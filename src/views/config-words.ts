/** Reports on a changed configuration: one line while it is invalid or waits, and all of its problems in the help. */

import { problemLine } from '../model/problem.ts';
import type { ConfigStatus } from '../state/state.ts';

/** Why the changed configuration is not used: its first problem. */
export const keptText = ({ problems: [first] }: Extract<ConfigStatus, { readonly kind: 'bad' }>): string =>
  `old configuration kept: ${first === undefined ? 'the new one is invalid' : problemLine(first)}`;

/** Status text for a changed configuration that is not active. */
export const configStatusText = (status: ConfigStatus): string =>
  status.kind === 'bad' ? keptText(status) : `the new configuration takes effect when ${status.until}`;
