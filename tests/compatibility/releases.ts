/** A released version whose stored data the current build opens. */
export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The level its managers report (docs/internals/store.md); 0 if they report none. */
  readonly storeLevel: number;
  /** The major version of PostgreSQL that wrote its history. */
  readonly postgresMajor: number;
  readonly hasHistoryInBackups: boolean;
  readonly hasVolumeBackups: boolean;
  /** Flags of the current swarmd that the released swarmd rejects. */
  readonly unknownAgentFlags: readonly string[];
  /** npm packages that the released manager loads from node_modules and the current manager bundles. */
  readonly unbundledPackages: readonly string[];
}

/** The only release that runs in one cluster with the current build, and whose programs work with it. */
export const PREVIOUS: Release = {
  version: '0.4.0',
  commit: '86b426ea707f2b9f3fe8acec4fd2f3cb258857c9',
  storeLevel: 8,
  postgresMajor: 18,
  hasHistoryInBackups: true,
  hasVolumeBackups: true,
  unknownAgentFlags: [],
  unbundledPackages: [],
};

export const RELEASES: readonly Release[] = [
  {
    version: '0.1.0',
    commit: 'a1a109fbbc5428247834487df8af2cab51b21eec',
    storeLevel: 0,
    postgresMajor: 18,
    hasHistoryInBackups: false,
    hasVolumeBackups: false,
    unknownAgentFlags: ['--config', '--no-proxy', '--plugin-dir', '--upgrade-command'],
    unbundledPackages: ['@prisma/client', '@prisma/adapter-pg', 'pg'],
  },
  {
    version: '0.2.0',
    commit: '07e233caa4ba2184eada01d972d72368acc2e985',
    storeLevel: 6,
    postgresMajor: 18,
    hasHistoryInBackups: true,
    hasVolumeBackups: true,
    unknownAgentFlags: ['--plugin-dir'],
    unbundledPackages: [],
  },
  {
    version: '0.3.0',
    commit: '75cbe27ae924afd03dbb64154a5809cbccf48b3a',
    storeLevel: 7,
    postgresMajor: 18,
    hasHistoryInBackups: true,
    hasVolumeBackups: true,
    unknownAgentFlags: [],
    unbundledPackages: [],
  },
  PREVIOUS,
];
