import type { FakeManager } from '../fake-manager/server.ts';

/** Deploys the stack `shop`, a web server with a domain and a database, and waits for the result. */
export async function deploySite(manager: FakeManager, image: string): Promise<void> {
  const source = `services:
  web:
    image: ${image}
    environment: { LOG_LEVEL: info }
    deploy:
      replicas: 2
      update_config: { order: start-first }
      labels: { skep.domain: shop.test, skep.domain.port: "8080", skep.domain.certificate: internal }
    depends_on: [db]
  db:
    image: postgres:18
    volumes: [data:/data]
volumes: { data: {} }
`;
  await manager.admin.call('deployStack', { params: { stack: 'shop' }, body: { source } });
  manager.world.pass(60_000);
}
