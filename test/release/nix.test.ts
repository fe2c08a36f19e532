/** Evaluates the NixOS module. There is no nixpkgs here, so its functions are replaced by the few that the module uses. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, it } from 'vitest';
import { repository } from '../e2e/driver.ts';
import { toolOrSkip } from '../helpers/tool.ts';

const evaluate = (settings: string): string => `
  let
    lib = {
      mkEnableOption = text: { };
      mkOption = option: { };
      mkIf = condition: value: if condition then value else { };
      mkMerge = parts: builtins.foldl' (all: part: all // part) { } parts;
      concatMap = builtins.concatMap;
    };
    config.programs.plasmatop = ${settings};
  in
  (import ./nix/module.nix { inherit lib config; pkgs = { }; }).config`;

describe('for Nix', () => {
  // Only when a test runs: the gate loads this file, too, and does not install that program.
  beforeEach(({ skip }) => skip(toolOrSkip('nix-instantiate') !== undefined));

  const nix = async (...args: readonly string[]) =>
    execa('nix-instantiate', ['--store', 'dummy://', ...args], { cwd: repository });

  it('every file can be parsed', async () => {
    const files = globSync(['flake.nix', 'nix/*.nix'], { cwd: repository });
    expect(files).toHaveLength(3);
    await nix('--parse', ...files);
  });

  it('the module writes the configuration, and grants the rights that docs/rights.md recommends', async () => {
    const settings = `{
      enable = true; package = "plasmatop"; settings.nodes = [ "node01" ];
      sudo = { users = [ "ops" ]; units = [ "*" ]; };
    }`;
    const { stdout } = await nix('--eval', '--strict', '--json', '--expr', evaluate(settings));
    const config = JSON.parse(stdout);
    expect(config.environment.etc['plasmatop/plasmatop.yaml'].text).toBe('{"nodes":["node01"]}');
    const [rule] = config.security.sudo.extraRules;
    expect(rule).toMatchObject({ users: ['ops'], runAs: 'root' });
    const page = readFileSync(join(repository, 'docs/rights.md'), 'utf8');
    const documented = page.matchAll(/^ops ALL=\(root\) NOPASSWD: \/usr\/bin\/(systemctl .*)$/gmu);
    expect(rule.commands).toEqual(
      [...documented].map(([, command]) => ({
        command: `/run/current-system/sw/bin/${command}`,
        options: ['NOPASSWD'],
      })),
    );
  });
});
