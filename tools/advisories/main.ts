// Checks a CycloneDX SBOM against the available databases of advisories: node tools/advisories/main.ts FILE.
// The last line has the counts for the test runner. A scanner without a database counts as skipped.
import { readFileSync } from 'node:fs';

import { scan, type SbomComponent, type Verdict } from './scan.ts';
import { grype, npmAudit } from './scanners.ts';

const [file] = process.argv.slice(2);
if (file === undefined) {
  console.error('usage: node tools/advisories/main.ts FILE.cdx.json');
  process.exit(2);
}
const { components } = JSON.parse(readFileSync(file, 'utf8')) as {
  readonly components: readonly SbomComponent[];
};
const scanners = [npmAudit(process.env), grype(process.env)];
const verdicts = await Promise.all(scanners.map((scanner) => scan(scanner, components)));
const uncovered = components.filter((component) => !scanners.some(({ covers }) => covers(component)));
const count = (status: Verdict['status']): number => verdicts.filter((each) => each.status === status).length;

console.log(verdicts.flatMap(({ lines }) => lines).join('\n'));
console.log(`No scanner covers: ${[...new Set(uncovered.map(({ name }) => name))].join(', ')}`);
console.log(
  (['passed', 'failed', 'skipped'] as const).map((status) => `${String(count(status))} ${status}`).join(', '),
);
process.exitCode = count('failed') === 0 ? 0 : 1;
