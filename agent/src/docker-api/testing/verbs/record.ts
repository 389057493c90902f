import { writeFileSync } from 'node:fs';

import { AREAS } from './areas.ts';
import { readRecord, recordUrl, runScenario } from './scenario.ts';
import { VerbSession, valueAt } from './session.ts';

/* Records dockerd's results for docker-verbs.itest.ts, one observation per line. */
const [socketPath, area = '', only] = process.argv.slice(2);
const scenarios = AREAS[area];
if (socketPath === undefined || scenarios === undefined) {
  throw new Error(`usage: record.ts SOCKET ${Object.keys(AREAS).join('|')} [SCENARIO]`);
}

const previous = only === undefined ? {} : readRecord(area).scenarios;
const sections: string[] = [];
for (const scenario of scenarios) {
  const recorded = scenario.name === only ? undefined : previous[scenario.name];
  const lines = Object.entries(recorded ?? (await runScenario(socketPath, scenario))).map(
    ([label, value]) => ` ${JSON.stringify(label)}:${JSON.stringify(value)}`,
  );
  sections.push(`${JSON.stringify(scenario.name)}:{\n${lines.join(',\n')}\n}`);
}
const version = JSON.stringify(valueAt(await new VerbSession(socketPath).must('GET /version'), 'Version'));
writeFileSync(recordUrl(area), `{"dockerd":${version},"scenarios":{\n${sections.join(',\n')}\n}}\n`);
