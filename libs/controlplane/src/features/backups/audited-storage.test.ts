import { expect, test } from 'vitest';

import { credentialEntry, type CredentialUse } from '../../cluster/credentials/credential-audit.ts';
import { auditedStorage } from './audited-storage.ts';

test('requests to a bucket are audited with endpoint and outcome, without the secret key', async () => {
  const uses: CredentialUse[] = [];
  const denied = () => Promise.reject(new Error('denied'));
  const bucket = { endpoint: 'https://s3.example', region: 'eu', bucket: 'backups', accessKeyId: 'id' };
  const storage = auditedStorage(
    { list: () => Promise.resolve([]), write: denied, read: denied, remove: denied },
    { type: 's3', ...bucket, secretAccessKey: 'PLANTED' },
    (use) => uses.push(use),
  );
  await storage.list('');
  await expect(storage.remove('a')).rejects.toThrow('denied');
  expect(uses.map((use) => credentialEntry(use).detail)).toEqual([
    'sent to https://s3.example for bucket backups',
    'sent to https://s3.example for bucket backups; failed: denied',
  ]);
  expect(JSON.stringify(uses)).not.toContain('PLANTED');
});
