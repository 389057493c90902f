import {
  differs,
  fields,
  filters,
  headers,
  honoured,
  noEffect,
  query,
  rejected,
  rejectedLater,
  served,
  under,
  type Entry,
} from './rows.ts';
import { HEALTHCHECK, MOUNT, NO_SELINUX, WINDOWS_ONLY } from './shared-fields.ts';

const SWARM_SPEC = fields(
  'Name Labels',
  under('Orchestration', 'TaskHistoryRetentionLimit'),
  under(
    'Raft',
    'SnapshotInterval KeepOldSnapshots LogEntriesForSlowFollowers',
    noEffect('ElectionTick HeartbeatTick', 'only stored'),
  ),
  under('Dispatcher', 'HeartbeatPeriod'),
  under('EncryptionConfig', 'AutoLockManagers'),
  under(
    'TaskDefaults',
    under(
      'LogDriver',
      differs(
        'Name Options',
        'also applies to standalone containers; an empty driver leaves the setting unchanged',
      ),
    ),
  ),
  under(
    'CAConfig',
    'NodeCertExpiry ForceRotate SigningCAKey',
    differs('SigningCACert', 'must be a self-signed root with another subject than the current one'),
    under('ExternalCAs[]', 'Protocol URL CACert', noEffect('Options', 'as in Docker')),
  ),
);

export const SWARM: readonly Entry[] = [
  served('POST /swarm/init, POST /swarm/join', 'ListenAddr AdvertiseAddr DataPathAddr Availability'),
  served(
    'POST /swarm/init',
    'AutoLockManagers DataPathPort DefaultAddrPool ForceNewCluster SubnetSize',
    under('Spec', SWARM_SPEC),
  ),
  served('POST /swarm/join', 'RemoteAddrs JoinToken'),
  served(
    'POST /swarm/update',
    query('version rotateWorkerToken rotateManagerToken rotateManagerUnlockKey'),
    SWARM_SPEC,
  ),
  served('POST /swarm/unlock', 'UnlockKey'),
  served('POST /swarm/leave, DELETE /nodes/{id}', query('force')),
  served('GET /nodes', filters('id label membership name node.label role')),
  served('POST /nodes/{id}/update', query('version'), 'Name Labels Role Availability'),
  served('GET /swarm, GET /swarm/unlockkey, GET /nodes/{id}'),
];

const FILE = under('File', 'Name UID GID Mode');
const NETWORKS = under('Networks[]', 'Target Aliases DriverOpts');

const CONTAINER_SPEC = fields(
  `Args CapabilityAdd CapabilityDrop Command Dir Env Groups Hostname Hosts Image Init Labels OomScoreAdj
   OpenStdin ReadOnly StopGracePeriod StopSignal Sysctls TTY User`,
  noEffect('Isolation', WINDOWS_ONLY),
  HEALTHCHECK,
  under('DNSConfig', 'Nameservers Search Options'),
  under('Ulimits[]', 'Name Soft Hard'),
  under('Secrets[]', 'SecretID SecretName', FILE),
  under('Configs[]', 'ConfigID ConfigName', rejectedLater('Runtime', WINDOWS_ONLY), FILE),
  under(
    'Privileges',
    'NoNewPrivileges',
    rejected('CredentialSpec', 'credential specs require Windows'),
    noEffect('SELinuxContext', NO_SELINUX),
    under('Seccomp', 'Mode Profile'),
    under('AppArmor', 'Mode'),
  ),
  under(
    'Mounts[]',
    rejected('Type=image', 'services support bind, volume and tmpfs mounts'),
    noEffect('ImageOptions', 'services have no image mounts'),
    MOUNT,
  ),
);

const TASK_SPEC = fields(
  'ForceUpdate',
  rejected('Runtime=plugin Runtime=attachment PluginSpec', 'services run only containers'),
  noEffect('NetworkAttachmentSpec', 'response field'),
  under('ContainerSpec', CONTAINER_SPEC),
  under(
    'Resources',
    noEffect('SwapBytes MemorySwappiness', 'API 1.52 and later'),
    under('Limits', 'NanoCPUs MemoryBytes Pids'),
    under(
      'Reservations',
      'NanoCPUs MemoryBytes',
      under('GenericResources[]', under('NamedResourceSpec DiscreteResourceSpec', 'Kind Value')),
    ),
  ),
  under('RestartPolicy', 'Condition Delay MaxAttempts Window'),
  under(
    'Placement',
    'Constraints MaxReplicas',
    under('Preferences[].Spread', 'SpreadDescriptor'),
    under('Platforms[]', 'Architecture OS'),
  ),
  under('LogDriver', honoured('Name Options', 'an unknown driver or an invalid option is rejected')),
  NETWORKS,
);

export const SERVICES: readonly Entry[] = [
  served('GET /services', query('status'), filters('id label mode name runtime')),
  served('GET /services/{id}', query('insertDefaults')),
  served(
    'POST /services/create, POST /services/{id}/update',
    headers('X-Registry-Auth'),
    'Name Labels',
    under('TaskTemplate', TASK_SPEC),
    under(
      'Mode',
      'Global GlobalJob',
      under('Replicated', 'Replicas'),
      under('ReplicatedJob', 'MaxConcurrent TotalCompletions'),
    ),
    under('UpdateConfig RollbackConfig', 'Parallelism Delay FailureAction Monitor MaxFailureRatio Order'),
    under('EndpointSpec', 'Mode', under('Ports[]', 'Name Protocol TargetPort PublishedPort PublishMode')),
    NETWORKS,
  ),
  served(
    'POST /services/{id}/update',
    query('version rollback', differs('registryAuthFrom', 'a service keeps the credentials of both specs')),
  ),
  served(
    'GET /services/{id}/logs, GET /tasks/{id}/logs',
    query('details follow stdout stderr since timestamps tail'),
  ),
  served('GET /tasks', filters('desired-state id label name node runtime service _up-to-date')),
  served('DELETE /services/{id}, GET /tasks/{id}'),
];

export const SECRETS: readonly Entry[] = [
  served('GET /secrets, GET /configs', filters('id label name names')),
  served(
    'POST /secrets/create, POST /configs/create',
    'Name Labels Data',
    rejected('Driver', 'secret drivers are not available; send the value in Data'),
    under('Templating', 'Name', noEffect('Options', 'the `golang` driver has none')),
  ),
  served(
    'POST /secrets/{id}/update, POST /configs/{id}/update',
    query('version'),
    'Labels',
    honoured('Name Data', 'must be unchanged, as in Docker'),
    noEffect('Driver Templating', 'fixed at creation'),
  ),
  served('GET /secrets/{id}, DELETE /secrets/{id}, GET /configs/{id}, DELETE /configs/{id}'),
];
