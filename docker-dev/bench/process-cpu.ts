import { readFileSync } from 'node:fs';

const CPU_TICK_MS = 10;

/** Returns the CPU time of all threads of a process. */
export function cpuMs(pid = 0): number {
  const [, stat = ''] = readFileSync(`/proc/${String(pid)}/stat`, 'utf8').split(') ');
  const [user, system] = stat.split(' ').slice(11, 13);
  return (Number(user) + Number(system)) * CPU_TICK_MS;
}
