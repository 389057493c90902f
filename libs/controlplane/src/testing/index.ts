export { TestAcme } from './test-acme.ts';
export { TinyS3 } from './tiny-s3.ts';
export { GitServer } from './git-server.ts';
export { serveS3 } from './rclone-s3.ts';
export { ArchiveFixture, backupOf } from '../features/backups/archive/testing/archive-fixture.ts';
export { entryOf, treeOf } from '../features/backups/archive/testing/fake-node.ts';
export { encryptBackup } from '../features/backups/format/backup-file.ts';
export { MockProvider } from './mock-provider.ts';
