import { existsSync, readFileSync } from 'node:fs';

/** The paths and resource limits that this machine can provide to containers. */
export interface Machine {
  readonly hasPath: (path: string) => boolean;
  /** Returns the highest allowed value of a limit, by its name in /proc/self/limits. */
  readonly limitMax: (name: string) => number;
}

/** Allows raising hard limits. A machine that is itself a container may lack it. */
const CAP_SYS_RESOURCE = 24n;

export function thisMachine(): Machine {
  const capabilities = /^CapEff:\s*(\w+)$/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  const mayRaise = ((BigInt(`0x${capabilities}`) >> CAP_SYS_RESOURCE) & 1n) === 1n;
  const limits = readFileSync('/proc/self/limits', 'utf8').split('\n');
  return {
    hasPath: existsSync,
    limitMax: (name) => {
      const hard = limits
        .find((line) => line.startsWith(name))
        ?.slice(name.length)
        .trim()
        .split(/\s+/)[1];
      return mayRaise || hard === undefined || hard === 'unlimited' ? Infinity : Number(hard);
    },
  };
}
