/** The locale that says which characters the terminal can show: the first of these variables that is set. */
export const localeOf = (env: Readonly<Record<string, string | undefined>>): string =>
  env.LC_ALL || env.LC_CTYPE || env.LANG || '';

export const isUtf8 = (env: Readonly<Record<string, string | undefined>>): boolean =>
  /utf-?8/iu.test(localeOf(env));
