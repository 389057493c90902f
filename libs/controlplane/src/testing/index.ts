export { TestAcme } from './test-acme.ts';
export { TestCluster } from './test-cluster.ts';
export { TinyS3 } from './tiny-s3.ts';
export { GitServer } from './git-server.ts';
