// A typical Testcontainers session. It runs in swarmd's namespaces, where the published ports are reachable, and prints
// its results as JSON on the last line.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { DockerComposeEnvironment, GenericContainer, Network, Wait } from 'testcontainers';

/** httpd listens before it detaches, so the file and the log line mean that it serves. */
const WEB =
  'echo hello > /tmp/index.html; httpd -p 80 -h /tmp; echo serving | tee /tmp/ready; exec sleep 1000';
const directory = process.argv[2] ?? '';

async function read(url: string): Promise<string> {
  return (await (await fetch(url)).text()).trim();
}

/** Starts a web server with each wait strategy, and returns the pages that they serve. */
async function useWaitStrategies(): Promise<Readonly<Record<string, string>>> {
  const strategies = {
    ports: Wait.forListeningPorts(),
    log: Wait.forLogMessage('serving'),
    http: Wait.forHttp('/index.html', 80),
    command: Wait.forSuccessfulCommand('test -f /tmp/ready'),
    health: Wait.forHealthCheck(),
  };
  const pages: Record<string, string> = {};
  for (const [name, strategy] of Object.entries(strategies)) {
    const container = await new GenericContainer('busybox')
      .withCommand(['sh', '-c', WEB])
      .withExposedPorts(80)
      .withHealthCheck({ test: ['CMD-SHELL', 'wget -qO- http://127.0.0.1'], interval: 200, retries: 50 })
      .withWaitStrategy(strategy)
      .withStartupTimeout(20_000)
      .start();
    const url = `http://${container.getHost()}:${String(container.getMappedPort(80))}`;
    pages[name] = await read(url);
    await container.stop();
  }
  return pages;
}

/** Runs two containers on a user-defined network, with copied files, execs and a restart. */
async function useContainers(): Promise<Readonly<Record<string, unknown>>> {
  const network = await new Network().start();
  const db = await new GenericContainer('busybox')
    .withCommand(['sleep', '1000'])
    .withNetwork(network)
    .withNetworkAliases('db')
    .withEnvironment({ A: '1' })
    .withCopyContentToContainer([{ content: 'copied', target: '/etc/copied' }])
    .withTmpFs({ '/fast': 'rw' })
    .start();
  const once = await new GenericContainer('busybox')
    .withCommand(['ping', '-c1', '-W2', 'db'])
    .withNetwork(network)
    .withWaitStrategy(Wait.forOneShotStartup())
    .start();
  const exec = await db.exec(['sh', '-c', 'echo $A; cat /etc/copied; echo oops >&2; exit 5']);
  await db.restart();
  const afterwards = await db.exec(['cat', '/etc/copied']);
  await once.stop();
  await db.stop();
  await network.stop();
  return { exec, afterwards: afterwards.output };
}

async function buildImage(): Promise<string> {
  writeFileSync(
    join(directory, 'Dockerfile'),
    'FROM busybox\nARG WORD\nRUN echo $WORD > /word\nCMD cat /word\n',
  );
  const builder = GenericContainer.fromDockerfile(directory);
  await builder.withBuildArgs({ WORD: 'classic' }).build();
  const image = await builder.withBuildArgs({ WORD: 'built' }).withBuildkit().build();
  const container = await image.withWaitStrategy(Wait.forOneShotStartup()).start();
  let output = '';
  for await (const line of await container.logs()) {
    output += String(line);
  }
  await container.stop();
  return output.trim();
}

async function useCompose(): Promise<string> {
  writeFileSync(
    join(directory, 'compose.yaml'),
    `services: { web: { image: busybox, command: [sh, -c, ${JSON.stringify(WEB)}], ports: ["80"] } }`,
  );
  const environment = await new DockerComposeEnvironment(directory, 'compose.yaml')
    .withWaitStrategy('web-1', Wait.forLogMessage('serving'))
    .up();
  const page = await read(`http://localhost:${String(environment.getContainer('web-1').getMappedPort(80))}`);
  await environment.down();
  return page;
}

// Keep the process alive as a test runner would. Testcontainers' log streams do not.
const keepAlive = setInterval(() => undefined, 1000);
const results = {
  pages: await useWaitStrategies(),
  containers: await useContainers(),
  built: await buildImage(),
  compose: await useCompose(),
};
clearInterval(keepAlive);
process.stdout.write(`\n${JSON.stringify(results)}\n`);
