/** Reads the names that each release has documented, and finds those whose removal the changelog announces. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const FOLDER = join(import.meta.dirname, '../fixtures/released-names');

/** A version, or the commit of the release that had no version of its own. */
export const RELEASES: readonly string[] = readdirSync(FOLDER);

export const releasedKinds = (release: string): readonly string[] =>
  readdirSync(join(FOLDER, release)).map((file) => file.replace(/\.txt$/u, ''));

export const releasedNames = (release: string, kind: string): readonly string[] =>
  readFileSync(join(FOLDER, release, `${kind}.txt`), 'utf8')
    .trimEnd()
    .split('\n');

/**
 * The names that the upgrade steps after a release declare to be gone. A step counts only if it says so, as in "`--a`
 * and `--b` are removed. Use …", because steps also mention names that stay.
 */
const announcedNames = (changelog: string, release: string): readonly string[] => {
  const [laterReleases = ''] = changelog.split(new RegExp(`^## ${RegExp.escape(release)}(?:\\s|$)`, 'mu'));
  return laterReleases
    .split(/^(?=#)/mu)
    .filter((section) => section.startsWith('### Upgrade steps'))
    .flatMap((section) => section.match(/^- .*? (?:is|are) (?:removed|renamed)\b/gmu) ?? [])
    .flatMap((subject) => [...subject.matchAll(/`([^`]+)`|"([^"]+)"/gu)])
    .map(([, code, quoted]) => code ?? quoted ?? '');
};

/**
 * Leaves out the names whose removal is announced. A step covers each name that contains its words: `plasmatop audit`
 * covers the flags of that command, and `--ascii` covers that flag of every command.
 */
export const withoutUpgradeStep = (
  names: readonly string[],
  release: string,
  changelog: string,
): readonly string[] => {
  const patterns = announcedNames(changelog, release).map(
    (name) => new RegExp(`(?<![\\w-])${RegExp.escape(name)}(?![\\w-])`, 'u'),
  );
  return names.filter((name) => !patterns.some((pattern) => pattern.test(name)));
};
