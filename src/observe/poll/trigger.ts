/**
 * What makes the console run collectors at once.
 * - `new-units`: a pattern fits a unit that the node did not have before.
 * - `fault`: there is a new cause on the node, or on a peer. A command runs the collectors of this trigger only then.
 * - `plan`: an action is planned. `send`: it is about to be sent.
 * - `events`: the operator looks at that view. `units-view`: the list of all units is due.
 * - `past`, `manual-actions`: somebody wants to know what happened before, or what people did on the node with sudo.
 */
export type Trigger =
  | 'login'
  | 'boot'
  | 'reload'
  | 'new-units'
  | 'failed-action'
  | 'fault'
  | 'plan'
  | 'send'
  | 'events'
  | 'units-view'
  | 'past'
  | 'manual-actions';
