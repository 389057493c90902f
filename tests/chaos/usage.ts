import { readFileSync, readdirSync } from 'node:fs';

import type { Host } from '@skep/lab';

import type { UsageSample } from './report.ts';

/** Measures the disk usage of a host, and the memory and open files of its daemons. */
export async function sampleUsage(host: Host, step: number): Promise<UsageSample[]> {
  const { name } = host.paths;
  const samples = [{ series: `${name} disk, MB`, instance: '', step, value: (await host.diskBytes()) / 1e6 }];
  for (const [daemon, record] of Object.entries({ swarmd: host.agent, manager: host.manager })) {
    if (record !== undefined) {
      const proc = `/proc/${String(record.pid)}`;
      const kibibytes = Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`${proc}/status`, 'utf8'))?.[1]);
      const instance = record.startTicks;
      samples.push(
        { series: `${name} ${daemon} memory, MB`, instance, step, value: (kibibytes * 1024) / 1e6 },
        { series: `${name} ${daemon} open files`, instance, step, value: readdirSync(`${proc}/fd`).length },
      );
    }
  }
  return samples;
}
