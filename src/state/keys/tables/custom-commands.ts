/** Builds the key table's rows for user-defined commands. Their chords come from the configured keys. */

import type { CustomCommand } from '../../../model/actions/custom-command.ts';
import { remoteCommand } from '../../../model/text/shell-quote.ts';
import {
  type CustomCommandKey,
  customCommandKey,
  customCommandTargets,
  runCustomCommand,
} from '../../custom-commands.ts';
import { commandWithTarget, type KeyRow, LIST_VIEWS } from '../binding.ts';

export const customCommandBinding = (customCommand: CustomCommand): KeyRow<CustomCommandKey> => ({
  chords: [],
  command: customCommandKey(customCommand.name),
  scopes: [...LIST_VIEWS, 'detail'],
  title: customCommand.name,
  help: `Run \`${remoteCommand(customCommand.run)}\` on ${customCommand.oneNode ? 'one of ' : ''}the selected or marked nodes. ${customCommand.changes ? 'Asks first.' : 'Shows its output.'}`,
  ...(customCommand.changes && { risk: true }),
  footer: true,
  ...commandWithTarget(
    (state) => {
      if (state.mode.source === 'past') return 'a recording is shown, so no command can run';
      const targets = customCommandTargets(state, customCommand);
      return targets.length > 0
        ? targets
        : `choose ${customCommand.services.join(' or ') || 'a service or a node'} first`;
    },
    (state, targets) => runCustomCommand(state, customCommand, targets),
  ),
});
