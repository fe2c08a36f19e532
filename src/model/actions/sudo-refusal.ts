/** Recognises refusals of sudo and sudo-rs, which use many words and languages. Pure. */

/** These lines are no refusal: sudo is set up wrongly, or it warns and works. */
const TROUBLE = /unable to|error|not found|owned by|writable|setuid|new privileges/iu;
const OF_ONE = /I'm sorry|not allowed to (?:execute|run)/iu;
const OF_ALL = /not in the sudoers|may not run sudo/iu;

/** "sudo: a password is required", "sudo : il est nécessaire de saisir un mot de passe". */
export const isSudoRefusal = (line: string): boolean =>
  OF_ONE.test(line) || OF_ALL.test(line) || (/^sudo ?: /u.test(line) && !TROUBLE.test(line));

/** The refusal concerns every command, and not only the one that was tried. */
export const refusesAll = (line: string): boolean => isSudoRefusal(line) && !OF_ONE.test(line);
