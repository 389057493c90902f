import { expect, test } from 'vitest';

import { curlCommand, saveCaCommand } from './curl.ts';

test('passes the CA certificate to curl only for an HTTPS origin', () => {
  expect(curlCommand('http://127.0.0.1:8377', '/services', ['-X DELETE'])).toBe(
    'curl -X DELETE http://127.0.0.1:8377/api/v1/services',
  );
  expect(curlCommand('https://10.0.0.1:8377', '/services', [])).toBe(
    'curl --cacert ca.pem https://10.0.0.1:8377/api/v1/services',
  );
  expect(saveCaCommand('http://127.0.0.1:8377', 'PEM')).toBeUndefined();
  expect(saveCaCommand('https://10.0.0.1:8377', 'PEM\n')).toBe("cat > ca.pem <<'END'\nPEM\nEND");
});
