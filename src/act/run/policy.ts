/**
 * Decides whether this console may change anything. Every action and shell is checked here; read-only mode is enforced
 * nowhere else. The command line only refuses earlier, to save connecting to the nodes.
 */

export type Policy = {
  readonly readOnly: boolean;
  /** `audit.reason` is set: the operator must give a reason. */
  readonly needsReason?: boolean;
};

/** Returns the reasons why nothing may be changed; empty if the policy allows a change with this `reason`. */
export const policyObjections = ({ readOnly, needsReason }: Policy, reason = ''): readonly string[] => {
  if (readOnly) return ['read-only: nothing is changed from this console'];
  return needsReason === true && reason.trim() === '' ? ['a reason must be given: audit.reason is set'] : [];
};
