/** Builds the key table's rows for user-defined commands. Their chords come from the configured keys. */

import type { OwnCommand } from '../../../model/actions/own-command.ts';
import { remoteCommand } from '../../../model/text/shell-quote.ts';
import { type OwnKey, ownKey, ownTargets, runOwn } from '../../own-commands.ts';
import { acting, type KeyRow, LISTS } from '../binding.ts';

export const ownBinding = (customCommand: OwnCommand): KeyRow<OwnKey> => ({
  chords: [],
  command: ownKey(customCommand.name),
  scopes: [...LISTS, 'detail'],
  title: customCommand.name,
  help: `Run \`${remoteCommand(customCommand.run)}\` on ${customCommand.oneNode ? 'one of ' : ''}the selected or marked nodes. ${customCommand.changes ? 'Asks first.' : 'Shows its output.'}`,
  ...(customCommand.changes && { risk: true }),
  footer: true,
  ...acting(
    (state) => {
      if (state.mode.source === 'past') return 'a recording is shown, so no command can run';
      const targets = ownTargets(state, customCommand);
      return targets.length > 0
        ? targets
        : `choose ${customCommand.services.join(' or ') || 'a service or a node'} first`;
    },
    (state, targets) => runOwn(state, customCommand, targets),
  ),
});
