/** The rows of the operator's own commands. Their keys are among the configured keys. */
import type { OwnCommand } from '../../../model/actions/own-command.ts';
import { remoteCommand } from '../../../model/text/shell-quote.ts';
import { ownKey, ownTargets } from '../../own-commands.ts';
import { type Binding, LISTS } from '../binding.ts';

export const ownBinding = (own: OwnCommand): Binding => ({
  chords: [],
  command: ownKey(own.name),
  scopes: [...LISTS, 'detail'],
  title: own.name,
  help: `Run \`${remoteCommand(own.run)}\` on ${own.oneNode ? 'one of ' : ''}the selected or marked nodes. ${own.changes ? 'Asks first.' : 'Shows its output.'}`,
  ...(own.changes && { risk: true }),
  footer: true,
  enabled: (state) => {
    if (state.mode.source === 'past') return 'this is the past: no command runs';
    const what = own.services.join(' or ') || 'a service or a node';
    return ownTargets(state, own).length > 0 || `choose ${what} first`;
  },
});
