/** A program that the packages take from conda-forge. */
export interface CondaProgram {
  /** Names the lock file and the npm script that writes it. */
  readonly id: 'postgres' | 'node';
  readonly title: string;
  readonly condaName: string;
  readonly major: string;
  /** The executables, and the modules that they load at runtime. The libraries that these link against are added. */
  readonly binaries: readonly string[];
  readonly data?: RegExp;
  /** Replaces the compiled-in installation prefix. Only root may be able to create files below it. */
  readonly prefix: string;
  readonly licenseFile: string;
}

/** The programs that the manager runs. */
export const POSTGRES_PROGRAMS: readonly string[] = ['postgres', 'initdb'];

/** The modules that initdb loads. The history database uses no other extension, and no encoding but UTF-8. */
export const POSTGRES_MODULES: readonly string[] = ['plpgsql.so', 'dict_snowball.so'];

export const POSTGRES: CondaProgram = {
  id: 'postgres',
  title: 'PostgreSQL',
  condaName: 'postgresql',
  // Another major version makes every manager convert its history database.
  major: '18',
  binaries: [
    ...POSTGRES_PROGRAMS.map((name) => `bin/${name}`),
    ...POSTGRES_MODULES.map((name) => `lib/${name}`),
  ],
  data: /^share\/(?:[^/]+|(?:timezonesets|tsearch_data)\/.+|extension\/plpgsql.+)$/,
  // PostgreSQL finds its libraries and data relative to its programs. The prefix locates the host's time zones.
  prefix: '/usr',
  licenseFile: 'LICENSES',
};

export const NODE: CondaProgram = {
  id: 'node',
  title: 'Node',
  condaName: 'nodejs',
  major: '24',
  binaries: ['bin/node'],
  // OpenSSL then finds the host's CA certificates in /etc/ssl, as in the official build.
  prefix: '/etc',
  licenseFile: 'bin/LICENSE',
};
