// A Stryker reporter that prints one line for each mutant that no test has detected.

const brief = (code) => code.replace(/\s+/gu, ' ').slice(0, 70);

const codeAt = (lines, { start, end }) =>
  [...lines.slice(start.line - 1, end.line - 1), lines[end.line - 1].slice(0, end.column - 1)]
    .join(' ')
    .slice(start.column - 1);

const onMutationTestReportReady = ({ files }) => {
  for (const [file, { source, mutants }] of Object.entries(files)) {
    const lines = source.split('\n');
    // Stryker leaves these mutants out of the score, which would then be too high.
    for (const { location, statusReason } of mutants.filter(({ status }) => status === 'RuntimeError')) {
      process.exitCode = 1;
      process.stdout.write(`${file}:${location.start.line} was not tested: ${statusReason.split('\n')[0]}\n`);
    }
    const survivors = mutants
      .filter(({ status }) => status === 'Survived' || status === 'NoCoverage')
      .toSorted((one, other) => one.location.start.line - other.location.start.line);
    for (const { location, replacement, status } of survivors) {
      const change = `${brief(codeAt(lines, location))} → ${brief(replacement)}`;
      process.stdout.write(
        `${file}:${location.start.line} ${change}${status === 'Survived' ? '' : ' (not covered)'}\n`,
      );
    }
  }
};

export const strykerPlugins = [
  { kind: 'Reporter', name: 'survivors', factory: () => ({ onMutationTestReportReady }) },
];
