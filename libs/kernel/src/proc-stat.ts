/** Fields of `/proc/<pid>/stat`; see proc(5). */
export interface ProcStat {
  readonly parent: number;
  /** Start time in clock ticks since boot. It detects PID reuse. */
  readonly startTicks: string;
  /** All threads have exited. The process may still be a zombie. */
  readonly hasEnded: boolean;
}

/** Parses the contents of the file. The process name may contain parentheses and spaces. */
export function parseProcStat(text: string): ProcStat {
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, parent] = fields;
  // The state is that of the main thread. Other threads may still run and hold the sockets of the process.
  const hasEnded = state === 'X' || (state === 'Z' && Number(fields[17]) <= 1);
  return { parent: Number(parent), startTicks: fields[19] ?? '', hasEnded };
}
