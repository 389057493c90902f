import type { UserRole } from '@skep/model';

/** A schema difference that is accepted although a released client can fail on it. */
export interface KnownDifference {
  /** Matches findings of the schema check, such as `getMe response.permissions[]: enum`. */
  readonly pattern: RegExp;
  readonly reason: string;
}

/** A released version that the current build stays compatible with. */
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
  /** Operations that require a higher role than the released contract states. The changelog lists each. */
  readonly raisedRoles: Readonly<Record<string, UserRole>>;
  readonly knownDifferences: readonly KnownDifference[];
}

const NEWER_NAMES: KnownDifference = {
  pattern:
    /^(setUp|signIn|choosePassword|getMe|extendSession|updateMe|listRoles|listTokens|createToken) response(\.item|\.items\[\])?\.(role|permissions\[\]): enum$/,
  reason: 'the manager sends newer roles and permissions only to clients that state their version',
};

const ROUTE_HISTORY: KnownDifference = {
  pattern: /^getUsageHistory response\.(target\.kind|series\{key\}): enum$/,
  reason: 'only if the request names a route',
};

/** Every compatibility test runs once for each row. */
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
    // The text of a stack can contain the values of variables.
    raisedRoles: { getStackSource: 'deployer', planStack: 'deployer' },
    knownDifferences: [
      NEWER_NAMES,
      {
        pattern:
          /(Ns|Bytes|nanoCpus|pids|soft|hard|maxAttempts|maxReplicasPerNode|parallelism): (minimum|maximum)$|\.forceUpdate: type$/,
        reason: 'only for a spec with a 64-bit number that 0.1.0 rejects; rounding it would change the spec',
      },
      {
        pattern:
          /^\w*(Service|Stack|Network)\w* response(\.item|\.items\[\])?(\.spec|\.previousSpec)?\.name: pattern$/,
        reason: 'only for a service, stack or network with a name that 0.1.0 rejects, such as a__b',
      },
      {
        pattern:
          /^\w*(Service|Stack|Network)\w* (params\.stack|body\.name|body\.spec\.name): pattern$|^createPlan body\.spec\.name: pattern$/,
        reason: "today's pattern matches every name that the released one matches",
      },
      {
        pattern: /^\w*(Secret|Config)s? \S*\.name: pattern$/,
        reason: 'both patterns match the same names',
      },
    ],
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
    raisedRoles: {},
    knownDifferences: [
      NEWER_NAMES,
      ROUTE_HISTORY,
      {
        pattern: /^(planPrune|pruneHosts) response\.items\[\]\.kind: enum$/,
        reason: 'a response has the newer kinds only if the request names them',
      },
    ],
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
    raisedRoles: {},
    knownDifferences: [
      ROUTE_HISTORY,
      {
        pattern: /^(start|get)BackupJob response\.item\.type: enum$/,
        reason: 'only the client that starts a drill learns the ID of its job',
      },
      {
        pattern:
          /^(setUp|signIn|choosePassword|getMe|extendSession|updateMe|listRoles) response(\.items\[\])?\.permissions\[\]: enum$/,
        reason: 'the 0.3.0 client accepts unknown permissions',
      },
    ],
  },
];
