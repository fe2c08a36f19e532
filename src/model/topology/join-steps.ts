/** Recognises the boot steps whose purpose is to make their node a member of a group. */

const JOIN_WORDS = /(?<![a-z])(?:(?:re)?join(?:s|ing)?|add[-_ ]member|member[-_ ]add|replicaof)(?![a-z])/iu;

/** Whether the step's unit or title says that it joins a group. Its command is usually an opaque script. */
export const isJoinStep = ({ unit, title }: { readonly unit: string; readonly title: string }): boolean =>
  JOIN_WORDS.test(`${unit} ${title}`);
