/** The themes that a configuration may name, and the characters that the terminal can show. */

/** `default` suits dark and light backgrounds, `light` needs a light one, and `colour-blind` a dark one. */
export const THEMES = ['default', 'light', 'colour-blind'] as const;

export type ThemeName = (typeof THEMES)[number];

/** Whether the locale uses UTF-8. The first of these variables that is set decides. */
export const isUtf8 = (env: Readonly<Record<string, string | undefined>>): boolean =>
  /utf-?8/iu.test(env.LC_ALL || env.LC_CTYPE || env.LANG || '');
