type Rows = readonly (readonly [term: string, meaning: string])[];

export const CONNECTION_VARIABLES: Rows = [
  ['SKEP_HOST', 'default for --host'],
  ['SKEP_TOKEN', 'default for --token'],
  ['SKEP_CA_FILE', 'default for --ca-file'],
  ['SKEP_CONTEXT', 'default for --context'],
  ['SKEP_PROJECT', 'default for --project'],
];

export const EXIT_CODES: Rows = [
  ['0', 'success'],
  ['1', 'internal error, or a check failed'],
  ['2', 'invalid input'],
  ['3', 'not found'],
  ['4', 'already exists'],
  ['5', 'conflict with a concurrent update'],
  ['6', 'not possible in the current state, or a build or update failed'],
  ['7', 'authentication failed, or permission denied'],
  ['8', 'limit reached'],
  ['9', 'unavailable, or timed out'],
  ['10', 'not supported'],
  ['11', 'corrupt data'],
  ['130', 'cancelled'],
];

function section(title: string, rows: Rows): string {
  const width = Math.max(...rows.map(([term]) => term.length));
  return [`\n${title}:`, ...rows.map(([term, meaning]) => `  ${term.padEnd(width)}  ${meaning}`)].join('\n');
}

/** The end of `swarm --help`, and so of the man page. */
export const GENERAL_HELP = `${section('Environment', CONNECTION_VARIABLES)}\n${section('Exit codes', EXIT_CODES)}`;
