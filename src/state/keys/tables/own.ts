/** Builds the key table's rows for user-defined commands. Their chords come from the configured keys. */

import type { OwnCommand } from '../../../model/actions/own-command.ts';
import { remoteCommand } from '../../../model/text/shell-quote.ts';
import { type OwnKey, ownKey, ownTargets, runOwn } from '../../own-commands.ts';
import { acting, type KeyRow, LISTS } from '../binding.ts';

export const ownBinding = (own: OwnCommand): KeyRow<OwnKey> => ({
  chords: [],
  command: ownKey(own.name),
  scopes: [...LISTS, 'detail'],
  title: own.name,
  help: `Run \`${remoteCommand(own.run)}\` on ${own.oneNode ? 'one of ' : ''}the selected or marked nodes. ${own.changes ? 'Asks first.' : 'Shows its output.'}`,
  ...(own.changes && { risk: true }),
  footer: true,
  ...acting(
    (state) => {
      if (state.mode.source === 'past') return 'a recording is shown, so no command can run';
      const targets = ownTargets(state, own);
      return targets.length > 0
        ? targets
        : `choose ${own.services.join(' or ') || 'a service or a node'} first`;
    },
    (state, targets) => runOwn(state, own, targets),
  ),
});
