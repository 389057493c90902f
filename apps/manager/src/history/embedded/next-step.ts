import { HOST_INSTALLATIONS, OLDEST_MAJOR, type Installation } from './installations.ts';

/** The state of a data directory on disk. */
export interface DirectoryState {
  readonly path: string;
  /** The content of `PG_VERSION`: a major version, or the name of the staging directory during a switch. */
  readonly version: string | undefined;
  /** Whether a database other than the templates exists. initdb writes `PG_VERSION` first and that database last. */
  readonly hasDatabase: boolean;
  /** The names of the staging directories. */
  readonly staged: readonly string[];
}

export type Step =
  | { readonly kind: 'switch' | 'discard'; readonly name: string }
  | { readonly kind: 'create' | 'run'; readonly target: Installation }
  | { readonly kind: 'convert'; readonly source: Installation; readonly target: Installation }
  | { readonly kind: 'refuse'; readonly reason: string };

/** Returns the next step towards a data directory that the first of `installations` can run. */
export function nextStep(state: DirectoryState, installations: readonly Installation[]): Step {
  const { path, version = '', hasDatabase, staged } = state;
  if (staged.includes(version)) {
    return { kind: 'switch', name: version };
  }
  const orDiscard = `or move the contents of ${path} elsewhere to start an empty history`;
  if (!/^\d+$/.test(version) && (hasDatabase || version !== '')) {
    const problem = version === '' ? 'is missing or empty' : `contains ${JSON.stringify(version)}`;
    return refuse(
      `${path}/PG_VERSION ${problem}; write the PostgreSQL major version of the data to it, ${orDiscard}`,
    );
  }
  // An uncommitted copy is never resumed: an older manager may have added to the original since.
  if (staged[0] !== undefined) {
    return { kind: 'discard', name: staged[0] };
  }
  const [target] = installations;
  if (target === undefined) {
    return refuse(
      `no PostgreSQL ${String(OLDEST_MAJOR)} or later was found in Skep's installation or in ${HOST_INSTALLATIONS}; ` +
        'install the package postgresql, or set database-url to an external server',
    );
  }
  if (!hasDatabase) {
    return { kind: 'create', target };
  }
  const source = installations.find(({ major }) => major === Number(version));
  if (source === undefined) {
    return refuse(
      `the data in ${path} requires PostgreSQL ${version}, but this manager has PostgreSQL ${String(target.major)}; ` +
        `install the programs of version ${version} in ${HOST_INSTALLATIONS}/${version} ` +
        `(package postgresql-${version}) so that the manager can convert the data, ${orDiscard}`,
    );
  }
  return source === target ? { kind: 'run', target } : { kind: 'convert', source, target };
}

function refuse(reason: string): Step {
  return { kind: 'refuse', reason };
}
