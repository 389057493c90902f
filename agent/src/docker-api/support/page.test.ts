import { readFileSync, writeFileSync } from 'node:fs';

import { expect, test } from 'vitest';

import { DRIVER_OPTIONS } from './driver-options.ts';
import { formatPath, type Entry, type Row, type Status } from './rows.ts';
import { SUPPORT_TABLE } from './table.ts';

const UPDATE = 'UPDATE_GOLDEN=1 npx vitest run agent/src/docker-api/support/page.test.ts';

const INTRODUCTION = `# Docker Engine API

<!-- Generated from agent/src/docker-api/support. To update: ${UPDATE} -->

Skep serves Engine API 1.24 to 1.51 on \`/run/skep/docker.sock\`. This page lists the status of each endpoint, request field and
[driver option](#driver-options). [Docker clients](../clients.md#docker-clients) describes how to connect.

| Status | Meaning |
| --- | --- |
| honoured | Skep acts on the value. |
| **rejected** | The request fails with an error that names the field. \`Name=value\` rejects only that value. |
| no effect | Skep accepts the value. Docker on Linux, with its default settings, does not act on it either. |
| **differs** | Skep accepts the value, but behaves as the note describes. |

- As in Docker, null, zero and empty values mean that a field is not set, unless zero has its own meaning (\`Replicas\`). They are not rejected.
- As in Docker, body fields match in any case, unknown fields and query parameters are ignored, and unknown filters are rejected.
- Templates are not expanded in the labels and driver options of a service's volumes.
- Numbers above 2^53 lose their last digits, except in \`ForceUpdate\`.
- Every \`GET\` endpoint also serves \`HEAD\`.
- In a path, \`[]\` is each item of a list and \`*\` is each value of a map. The status of an object covers all its fields.`;

const LABELS: Readonly<Record<Status, string>> = {
  honoured: 'honoured',
  rejected: '**rejected**',
  'rejected-later': '**rejected**',
  'no-effect': 'no effect',
  differs: '**differs**',
};

function code(names: readonly string[]): string {
  return names.map((name) => `\`${name.replace('*}', '}')}\``).join(', ');
}

function table(header: readonly string[], lines: readonly (readonly string[])[]): string {
  return [header, header.map(() => '---'), ...lines].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

function cellsOf({ names, status, note }: Row): string[] {
  return [code(names), note === '' ? LABELS[status] : `${LABELS[status]}: ${note}`];
}

function linesOf({ endpoints, rows, rejection }: Entry): string[][] {
  if (rows.length === 0) {
    return [
      [
        code(endpoints),
        '',
        '',
        rejection === undefined ? LABELS.honoured : `${LABELS.rejected}: ${rejection}`,
      ],
    ];
  }
  const locationOf = ({ parent, location }: Row): string =>
    parent.length === 0 ? location : code([formatPath(parent)]);
  return [...Map.groupBy(rows, locationOf).values()]
    .flat()
    .map((row, index) => [index === 0 ? code(endpoints) : '', locationOf(row), ...cellsOf(row)]);
}

function renderPage(): string {
  const sections = Object.entries(SUPPORT_TABLE).flatMap(([title, entries]) => [
    `## ${title}`,
    table(['Endpoint', 'In', 'Fields', 'Status'], entries.flatMap(linesOf)),
  ]);
  const options = Object.entries(DRIVER_OPTIONS).flatMap(([kind, rows]) =>
    rows.map((row, index) => [index === 0 ? kind : '', ...cellsOf(row)]),
  );
  return [
    INTRODUCTION,
    ...sections,
    '## Driver options',
    '`*` is any other key. For IPAM and storage options, see `IPAM` and `StorageOpt` above.',
    `${table(['Kind', 'Options', 'Status'], options)}\n`,
  ].join('\n\n');
}

test('docs/reference/docker-api.md matches the support table', () => {
  const path = new URL('../../../../docs/reference/docker-api.md', import.meta.url);
  if (process.env['UPDATE_GOLDEN'] === '1') {
    writeFileSync(path, renderPage());
  }
  expect(readFileSync(path, 'utf8'), `run ${UPDATE}`).toBe(renderPage());
});
