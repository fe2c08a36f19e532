// Wraps the executables into a .deb and an .rpm each, with the manual page, completions and an example configuration.
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { fail, root, run } from '../shell.mjs';

const { version, description } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const [summary] = description.split(', ');
/**
 * apt and dnf do nothing if the version of a file is already installed, and many commits share a version. The time of
 * the build, as in 1.20270109213000, makes each package an upgrade of the earlier ones.
 */
const revision = `1.${Temporal.Now.instant().toString({ smallestUnit: 'second' }).replaceAll(/\D/g, '')}`;
const ABOUT = 'It reads systemd over SSH and the health endpoints over HTTPS, DNS and TCP.';

const EXAMPLE = `# yaml-language-server: $schema=plasmatop.schema.json
# plasmatop discover writes such a file for your cluster. All settings: ../docs/settings.md
cluster: example
topology: plasmacloud
nodes:
  - node01
  - node02
  - { name: node03, address: 10.0.0.13 }
`;

/** Returns the output of plasmatop with these arguments. */
const printed = (...args) => {
  const { status, stdout } = spawnSync(process.execPath, [join(root, 'bin', 'plasmatop.js'), ...args]);
  if (status !== 0) fail(`plasmatop ${args.join(' ')} failed`, 'Run it by hand to see why.');
  return stdout;
};

/** The files of both formats. Debian's zsh has a folder of its own for completions. */
const filesOf = (zshFolder) => {
  const doc = 'usr/share/doc/plasmatop';
  return {
    'usr/share/man/man1/plasmatop.1.gz': gzipSync(readFileSync(join(root, 'man', 'plasmatop.1'))),
    'usr/share/bash-completion/completions/plasmatop': printed('completion', 'bash'),
    [`usr/share/zsh/${zshFolder}/_plasmatop`]: printed('completion', 'zsh'),
    'usr/share/fish/vendor_completions.d/plasmatop.fish': printed('completion', 'fish'),
    [`${doc}/examples/plasmatop.yaml`]: EXAMPLE,
    [`${doc}/examples/plasmatop.schema.json`]: readFileSync(join(root, 'docs', 'plasmatop.schema.json')),
  };
};

/** Lays out in `tree` what the package installs. */
const layOut = (tree, zshFolder, executable, licences) => {
  const files = { ...filesOf(zshFolder), 'usr/share/doc/plasmatop/copyright': readFileSync(licences) };
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(tree, name)), { recursive: true });
    writeFileSync(join(tree, name), content);
  }
  for (const name of ['docs', 'known'])
    cpSync(join(root, name), join(tree, 'usr/share/doc/plasmatop', name), { recursive: true });
  cpSync(join(root, 'share'), join(tree, 'usr/share/plasmatop'), { recursive: true });
  mkdirSync(join(tree, 'usr/bin'));
  cpSync(executable, join(tree, 'usr/bin/plasmatop'));
};

// gzip, because any dpkg and rpm can read it, and the others take minutes for Node's binary.
const makeDeb = ({ machine, gzipLevel, tree, out }) => {
  const architecture = { x64: 'amd64', arm64: 'arm64' }[machine];
  mkdirSync(join(tree, 'DEBIAN'));
  writeFileSync(
    join(tree, 'DEBIAN', 'control'),
    `Package: plasmatop
Version: ${version}-${revision}
Architecture: ${architecture}
Maintainer: The plasmatop authors
Section: admin
Priority: optional
Depends: libc6 (>= 2.28), libstdc++6 (>= 5.2), libatomic1
Recommends: openssh-client
Description: ${summary}
 ${ABOUT}
`,
  );
  const file = join(out, `plasmatop_${version}_${architecture}.deb`);
  return run('dpkg-deb', ['--root-owner-group', '-Zgzip', `-z${gzipLevel}`, '--build', tree, file]);
};

const makeRpm = ({ machine, gzipLevel, tree, out, work }) => {
  const architecture = { x64: 'x86_64', arm64: 'aarch64' }[machine];
  const spec = join(work, 'plasmatop.spec');
  writeFileSync(
    spec,
    `Name: plasmatop
Version: ${version}
Release: ${revision}
Summary: ${summary}
License: MIT and others
AutoReqProv: no
Requires: libc.so.6(GLIBC_2.28)(64bit), libstdc++.so.6(GLIBCXX_3.4.21)(64bit), libatomic.so.1()(64bit)
Recommends: openssh-clients
%description
${ABOUT}
%install
cp -R '${tree}/.' '%{buildroot}'
%files
%defattr(-,root,root)
/usr/bin/plasmatop
/usr/share/man/man1/plasmatop.1.gz
/usr/share/bash-completion/completions/plasmatop
/usr/share/zsh/site-functions/_plasmatop
/usr/share/fish/vendor_completions.d/plasmatop.fish
/usr/share/doc/plasmatop
/usr/share/plasmatop
`,
  );
  const settings = {
    _topdir: join(work, 'rpm'),
    _rpmdir: out,
    _rpmfilename: '%{NAME}-%{VERSION}-1.%{ARCH}.rpm',
    _binary_payload: `w${gzipLevel}.gzdio`,
    // Stripping would remove the program from the executable.
    __os_install_post: '%{nil}',
    debug_package: '%{nil}',
    _build_id_links: 'none',
  };
  const defines = Object.entries(settings).flatMap(([name, value]) => ['--define', `${name} ${value}`]);
  return run('rpmbuild', ['-bb', '--quiet', '--target', `${architecture}-linux`, ...defines, spec]);
};

const FORMATS = [
  { name: '.deb', tool: 'dpkg-deb', from: 'dpkg', zshFolder: 'vendor-completions', make: makeDeb },
  { name: '.rpm', tool: 'rpmbuild', from: 'rpm', zshFolder: 'site-functions', make: makeRpm },
];

/** Makes the packages of all `machines`, in each of the `formats` for which this host has the tool. */
export const makeLinuxPackages = ({ machines, formats, gzipLevel, licences, work, out }) => {
  for (const { name, tool, from, zshFolder, make } of FORMATS) {
    if (!formats.includes(name)) continue;
    if (spawnSync(tool, ['--version']).error) {
      process.stderr.write(`No ${name}: it needs ${tool} (on Debian: apt-get install ${from})\n`);
      continue;
    }
    for (const machine of machines) {
      const tree = join(work, `${machine}${name}`);
      layOut(tree, zshFolder, join(out, `plasmatop-linux-${machine}`), licences);
      if (make({ machine, gzipLevel, tree, work, out }) !== 0) fail(`${tool} failed`, 'Its error is above.');
    }
  }
};
