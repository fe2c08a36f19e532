/** Provides the status line for a changed configuration that is invalid or waits to be applied. */

import { problemLine } from '../model/config-problem.ts';
import type { ConfigStatus } from '../state/state.ts';

/** Why the changed configuration is not used: its first problem. */
export const invalidConfigText = ({
  problems: [first],
}: Extract<ConfigStatus, { readonly kind: 'bad' }>): string =>
  `old configuration kept: ${first === undefined ? 'the new one is invalid' : problemLine(first)}`;

export const configStatusText = (status: ConfigStatus): string =>
  status.kind === 'bad'
    ? invalidConfigText(status)
    : `the new configuration takes effect when ${status.until}`;
