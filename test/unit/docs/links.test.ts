/** Checks that the files, headings and pictures to which the documentation links exist. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const pages = [
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  ...globSync('{docs,bench}/**/*.md', { cwd: root }),
];

const read = (file: string): string => readFileSync(join(root, file), 'utf8');
/** The anchor that GitHub makes from a heading. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
const anchorsIn = (file: string): readonly string[] =>
  [...read(file).matchAll(/^#+ +(.+)$/gm)].map(([, heading]) => anchorOf(heading ?? ''));

type Link = { readonly page: string; readonly file: string; readonly anchor: string | undefined };

const linksOf = (page: string): readonly Link[] =>
  [...read(page).matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, target = '']) => {
    if (/^[a-z]+:/.test(target)) return [];
    const [path = '', anchor] = target.split('#');
    return [{ page, file: path === '' ? page : join(dirname(page), path), anchor }];
  });
const links = pages.flatMap(linksOf);

describe('the documentation', () => {
  it('every relative link in the documentation points to an existing file', () => {
    expect(links.length).toBeGreaterThan(pages.length);
    const brokenLinks = links.filter(({ file }) => !existsSync(join(root, file)));
    expect(brokenLinks.map(({ page, file }) => `${page}: ${file}`)).toEqual([]);
  });

  it('every link to a heading in the documentation points to an existing heading', () => {
    const brokenLinks = links.filter(
      ({ file, anchor }) =>
        anchor !== undefined && /\.md$/.test(file) && !anchorsIn(file).includes(decodeURIComponent(anchor)),
    );
    expect(brokenLinks.map(({ page, file, anchor }) => `${page}: ${file}#${anchor}`)).toEqual([]);
  });

  it('every project path mentioned in CONTRIBUTING.md and docs/architecture.md exists', () => {
    const mentionedPaths = ['CONTRIBUTING.md', 'docs/architecture.md'].flatMap((page) =>
      [...read(page).matchAll(/`([\w.-]+\/(?:[\w/.-]+(?:\.tsx?|\.yaml|\.md|\/))?)`/g)].map(
        ([, path = '']) => path,
      ),
    );
    expect(mentionedPaths.length).toBeGreaterThan(50);
    const exists = (path: string): boolean =>
      ['.', 'src', 'src/observe', 'src/act'].some((folder) => existsSync(join(root, folder, path)));
    expect(mentionedPaths.filter((path) => path !== 'release/' && path !== 'dist/' && !exists(path))).toEqual(
      [],
    );
  });

  it('the documentation has every page that the program, the manual or the packages refer to', () => {
    const files = ['{src,scripts,known}/**/*.{ts,tsx,mjs,yaml}', '{man,nix}/*', 'docs/*.{json,yaml}'];
    const mentionedPaths = globSync(files, { cwd: root }).flatMap(
      (file) => read(file).match(/(?<=docs\/| |^)[a-z-]+\.md\b/gmu) ?? [],
    );
    expect(mentionedPaths).toContain('rights.md');
    expect(mentionedPaths.filter((page) => !pages.includes(`docs/${page}`))).toEqual([]);
  });

  it('every documentation page can be reached by following links from the README', () => {
    const reachablePages = new Set(['README.md']);
    for (const page of reachablePages)
      for (const { file } of links.filter((link) => link.page === page))
        if (pages.includes(file)) reachablePages.add(relative('', file));
    expect(pages.filter((page) => !reachablePages.has(page))).toEqual([]);
  });

  it('the documentation uses every file in docs/pictures', () => {
    const linkedPictures = new Set(
      links.map(({ file }) => file).filter((file) => file.startsWith('docs/pictures/')),
    );
    expect(globSync('docs/pictures/*', { cwd: root }).sort()).toEqual([...linkedPictures].sort());
  });
});
