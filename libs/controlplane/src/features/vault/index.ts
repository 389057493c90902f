export { sendJson } from '../../transport/json-request.ts';
export { VaultReader, type VaultPort } from './vault-reader.ts';
export { VaultSession, vaultValueOf, type VaultValues } from './vault-session.ts';
export { VaultSyncController, type VaultSyncPorts } from './vault-sync-controller.ts';
