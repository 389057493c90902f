import { setTimeout } from 'node:timers/promises';

import { expect as baseExpect, test, type Page } from '@playwright/test';

import type { FindingView } from '@skep/contract';
import { projectOfName } from '@skep/model/project-names';

import { Cluster } from './health/cluster.ts';
import type { Fault } from './health/fault.ts';
import { FAULTS } from './health/faults.ts';
import { PASSWORD, consoleUrl, lab } from './swarm-lab.ts';
import { WebhookReceiver } from './webhook-receiver.ts';

/** Breaks each feature in turn. Every place that shows health must show the same finding, until the repair. */
const expect = baseExpect.configure({ timeout: 20_000 });
const EVENTUALLY = { timeout: 120_000, intervals: [300] };
/** The nodes send samples every 10 seconds. */
const SAMPLES_MS = 12_000;
const RESOLVE_DELAY_MS = 120_000;
/** The browser and Prometheus use a follower, and the CLI uses the leader. */
const FOLLOWER = consoleUrl('h2');
const USER = `ada${String(process.pid)}`;
const CLI_LISTS = new Set(['service', 'stack', 'node', 'domain']);
const CONSOLE_LISTS = new Map([
  ['service', 'services?'],
  ['stack', '?'],
  ['node', 'nodes?'],
  ['domain', 'domains?'],
  ['volume', 'volumes?'],
  ['certificate', 'domains?tab=certificates&'],
]);

let cluster: Cluster;
let receiver: WebhookReceiver;

/** Saving a channel also makes the leader evaluate the alerts. */
const saveChannel = () =>
  cluster.call('PUT', '/cluster/notification-channels/ops', {
    destination: { type: 'webhook', format: 'json', url: receiver.url },
    minSeverity: 'warning',
    language: 'en',
  });

test.beforeAll(async () => {
  cluster = new Cluster();
  await cluster.call('POST', '/users', { name: USER, role: 'admin', password: PASSWORD });
  await cluster.joinWorker();
  // The hosts share the CPUs of the machine with other tests.
  await cluster.swarm('update --alert-cpu 0');
  await cluster.cleanUp();
});

test.beforeEach(async () => {
  cluster = new Cluster();
  receiver = await WebhookReceiver.open(lab.switch.clientAddress);
  await saveChannel();
});

test.afterEach(async () => {
  await cluster.call('DELETE', '/cluster/notification-channels/ops');
  receiver.close();
  await cluster.cleanUp();
});

/** A measured value in a headline changes with each sample. */
const withoutNumbers = (text: string): string => text.replace(/\b\d[\d.]*/g, 'N');

/** A list shows the objects of one project. */
const projectOf = ({ subject }: FindingView): string => projectOfName(subject.name, () => true);

/** Returns whether each place shows the finding, and the output of the commands. */
async function placesOf(page: Page, finding: FindingView) {
  const { id, code, severity, subject, headline } = finding;
  const doctor = await cluster.trySwarm('doctor --format', '{{.id}} {{.code}} {{.severity}}');
  const why = await cluster.trySwarm('why --format json', subject.name);
  const { findings = [] } = JSON.parse(why.stdout || '{}') as { findings?: FindingView[] };
  const places = {
    doctor:
      doctor.stdout.includes(`${id} ${code} ${severity}`) && (severity === 'info' || doctor.exitCode === 1),
    why: findings.some((each) => each.id === id && each.code === code),
  };
  if (severity === 'info') {
    return { places, output: doctor.stdout };
  }
  const metrics = await page.request.get(`${FOLLOWER}/metrics`, { failOnStatusCode: true });
  const labels = `code="${code}",severity="${severity}",kind="${subject.kind}",name="${subject.name}"`;
  const list =
    CLI_LISTS.has(subject.kind) &&
    (await cluster.trySwarm(`--project ${projectOf(finding)} ${subject.kind} ls`));
  const listed = list ? list.stdout + list.stderr : '';
  return {
    places: {
      ...places,
      metrics: (await metrics.text()).includes(labels),
      ...(list && { list: withoutNumbers(listed).includes(withoutNumbers(headline).slice(0, 25)) }),
    },
    output: `${headline}\n${doctor.stdout}${listed}`,
  };
}

async function expectShown(page: Page, finding: FindingView, isShown: boolean): Promise<void> {
  // A session does not outlast the skipped time.
  await page.request.post(`${FOLLOWER}/api/v1/session`, {
    data: { username: USER, password: PASSWORD },
    headers: { 'x-requested-with': 'skep' },
    failOnStatusCode: true,
  });
  const { places, output } = await placesOf(page, finding);
  expect(Object.entries(places), output).toEqual(Object.keys(places).map((name) => [name, isShown]));

  const { code, severity, subject } = finding;
  const list = CONSOLE_LISTS.get(subject.kind);
  await page.goto(`${FOLLOWER}/health`);
  await expect(page.getByRole('heading', { name: 'Checks' })).toBeVisible();
  await expect(page.locator(`li[data-finding="${code}"]`).first()).toBeAttached({ attached: isShown });
  if (
    isShown &&
    severity !== 'info' &&
    list !== undefined &&
    finding.check !== 'CA' &&
    finding.check !== 'Docker API'
  ) {
    await page.goto(`${FOLLOWER}/${list}project=${projectOf(finding)}`);
    await expect(page.locator(`tr [data-finding="${code}"]`).first()).toBeVisible();
  }
  await page.goto('about:blank');
}

type Message = WebhookReceiver['messages'][number];

/** Moves the clocks forward until the message arrives, unless the fault needs current samples. */
async function waitForMessage(fault: Fault, matches: (message: Message) => boolean): Promise<Message> {
  const isRealTime = fault.needsSamples === true;
  await expect(async () => {
    if (!isRealTime) {
      await cluster.skipMinutes(4);
      await saveChannel();
    }
    expect(receiver.messages.some(matches), JSON.stringify(receiver.messages)).toBe(true);
  }).toPass({ ...EVENTUALLY, timeout: EVENTUALLY.timeout + (isRealTime ? RESOLVE_DELAY_MS : 0) });
  return receiver.messages.find(matches)!;
}

async function waitForFinding({ check, code, subject, isDelayed }: Fault, isPresent: boolean) {
  let found: FindingView | undefined;
  await expect(async () => {
    if (isDelayed === true && isPresent) {
      await cluster.skipMinutes(2);
    }
    const all = await cluster.findings();
    found = all.find((each) => each.check === check && each.code === code && each.subject.name === subject);
    expect(found !== undefined, all.map((each) => `${each.code}: ${each.headline}`).join('\n')).toBe(
      isPresent,
    );
  }).toPass(EVENTUALLY);
  return found;
}

/** Skips the delay of the alert. A silence keeps it from firing before the nodes have sent new samples. */
async function skipDelay(fault: Fault): Promise<void> {
  const body = { match: { all: true }, durationMs: 3_600_000, reason: 'The clocks move' };
  const { item } = (await cluster.call('POST', '/cluster/silences', body)) as { item: { id: string } };
  await saveChannel();
  await cluster.skipMinutes(16);
  await setTimeout(SAMPLES_MS);
  await waitForFinding(fault, true);
  expect(receiver.messages).toEqual([]);
  await cluster.call('DELETE', `/cluster/silences/${item.id}`);
}

/** Returns the finding, and the message about it. A hint sends none. */
async function expectReported(page: Page, fault: Fault) {
  const finding = (await waitForFinding(fault, true))!;
  await expectShown(page, finding, true);
  if (fault.wait !== undefined) {
    expect(await cluster.trySwarm(fault.wait.command)).toMatchObject({
      exitCode: fault.wait.exitCode,
      stderr: expect.stringContaining(finding.next),
    });
  }
  if (fault.needsSamples === true) {
    await skipDelay(fault);
  }
  const code = fault.event ?? fault.code;
  const isSent = finding.severity !== 'info' || fault.event !== undefined;
  const message = isSent
    ? await waitForMessage(fault, ({ objects }) => objects.some((each) => each.code === code))
    : undefined;
  if (message !== undefined && fault.event === undefined) {
    // A finding can become more severe during the delay of its alert.
    const { severity } = (await waitForFinding(fault, true))!;
    expect(message).toMatchObject({ status: 'firing', severity });
  }
  return { finding, message };
}

for (const fault of FAULTS) {
  test(`${fault.check}: ${fault.title}`, async ({ page }) => {
    test.slow();
    const repair = await fault.inject(cluster);
    const { finding, message } = await expectReported(page, fault).catch(async (error: unknown) => {
      // The next test needs a healthy cluster.
      await repair();
      throw error;
    });
    await repair();
    await waitForFinding(fault, false);
    await expectShown(page, finding, false);
    if (message !== undefined && fault.event === undefined) {
      const [{ name } = { name: '' }] = message.objects;
      await waitForMessage(
        fault,
        ({ status, kind, objects }) =>
          status === 'resolved' && kind === message.kind && objects.some((each) => each.name === name),
      );
    }
  });
}
