// npm run bench -- projects: the cost of filtering lists and the state stream by project.
import { benchOptions } from '@skep/kernel/testing';
import { register } from 'tsx/esm/api';

const { json, runs } = benchOptions() as { readonly json?: boolean; readonly runs: number };

// Node cannot load the decorators of the API server.
register({ tsconfig: new URL('../../tsconfig.json', import.meta.url).pathname });
const { measureReads } = await import('./project-reads.ts');
const table = await measureReads(runs);
process.stdout.write(
  json === true
    ? `${JSON.stringify({ table })}\n`
    : table.map(({ work, value, unit }) => `${work}: ${value.toFixed(2)} ${unit}\n`).join(''),
);
