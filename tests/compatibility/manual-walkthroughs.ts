/** A code block of the page, by its heading and its index below that heading, or a command that the page implies. */
type Step = readonly [section: string, index?: number] | string;

/** Examples of one page that run in one shell on the manager. Stacks and services are removed afterwards. */
interface Walkthrough {
  readonly page: string;
  readonly steps: readonly Step[];
  /** Matches the output of all steps. */
  readonly output: RegExp;
}

/** Images of Docker Hub that a web server on port 80 replaces. Its page shows the tag. */
export const STAND_IN_IMAGES = [
  'nginx:1.27',
  'nginx:1.28',
  'nginx:alpine',
  'nginx:1.27-alpine',
  'redis:7',
  'alpine:3.20',
  'alpine',
  'example/web:1',
  'example/web:1.4.2',
];

const CREATE_WEB = 'swarm service create --name web --update-monitor 1s nginx:1.27';
const DEPLOY = 'swarm stack deploy shop';
const FETCH_PAGE = 'echo "page $(curl -fsS http://10.0.0.2:8080/)"';

/** The examples that need nothing outside the lab, such as public DNS, a cloud or a third-party server. */
export const WALKTHROUGHS: readonly Walkthrough[] = [
  {
    page: 'services/README.md',
    steps: [
      ['Services'],
      FETCH_PAGE,
      ['Logs', 1],
      'swarm exec web.2 nginx -t',
      ['Scale a service'],
      ['Remove a service'],
      ['Start order'],
      DEPLOY,
      FETCH_PAGE,
    ],
    output: /^page 1\.27$.*^page 1$/ms,
  },
  {
    page: 'services/updates.md',
    steps: [
      CREATE_WEB,
      ['Rolling updates and rollbacks'],
      ['Watch an update'],
      ['Image tags and digests'],
      ['Update policy'],
      ['Edit a service as a Compose file'],
      'cat web.yaml',
    ],
    output: /image: nginx:1\.27.*order: start-first/s,
  },
  {
    page: 'services/health-checks.md',
    steps: [['Health checks'], ['Readiness checks'], ['Debug a failing check'], FETCH_PAGE],
    output: /^page 1\.27-alpine$/m,
  },
  {
    page: 'services/jobs.md',
    steps: [['Jobs'], ['Global jobs'], ['Run a job again']],
    output: /batch\.\d+.* done$/m,
  },
  {
    page: 'services/schedules.md',
    steps: [['Scheduled jobs'], 'swarm schedule ls'],
    output: /report .*30 3 \* \* \*/,
  },
  {
    page: 'services/secrets.md',
    steps: [
      "echo 'server {}' >site.conf",
      ['Secrets and configs'],
      'echo key | swarm secret create tls_key -',
      ['Mount options'],
      'echo rotated >password.txt',
      'swarm service update --secret-add db_password web',
      'swarm secret rotate db_password password.txt',
      'swarm exec web cat /etc/nginx/conf.d/default.conf /run/secrets/db_password',
    ],
    output: /^server \{\}\nrotated$/m,
  },
  {
    page: 'services/placement.md',
    steps: [['Placement'], ['Pending tasks'], ['Rebalance a service'], 'swarm service ls'],
    output: /api .* 4\/4/,
  },
  {
    page: 'services/resources.md',
    steps: [['Resources'], ['Choose the values'], 'swarm service export api'],
    output: /limits:.*memory: 512/s,
  },
  {
    page: 'services/autoscaling.md',
    steps: [['Autoscaling'], 'swarm service autoscale status web'],
    output: /min 2, max 10/,
  },
  {
    page: 'services/redeploy.md',
    steps: [
      'swarm service create --name web --update-monitor 1s example/web:1',
      'swarm ca >ca.pem',
      'SECRET=$(swarm service webhook create --json web | jq -r .secret)',
      'URL=https://10.0.0.1:8377/api/v1/services/web/redeploy',
      ['Call it from CI'],
    ],
    output: /"result":"updated".*web:1\.4\.2/,
  },
  {
    page: 'settings.md',
    steps: ['swarm ca >ca.pem', 'curl -fsS --cacert ca.pem https://10.0.0.1:8377/api/v1/x-skep.schema.json'],
    output: /"\$schema"/,
  },
  {
    page: 'stacks.md',
    steps: [
      ['Deploy a stack', 0],
      ['Deploy a stack', 1],
      FETCH_PAGE,
      ['Variables', 0],
      ['Variables', 1],
      ['Roll back automatically'],
      DEPLOY,
      ['Revisions and rollback'],
      ['Stop and start a stack'],
      ['Export a stack'],
      'cat compose.yaml',
      ['Remove a stack'],
    ],
    output: /^page alpine$.*image: nginx:alpine/ms,
  },
  {
    page: 'networking.md',
    steps: [['Networking'], ['Dual-stack networks'], ['Standalone containers'], FETCH_PAGE],
    output: /^page 1\.27$/m,
  },
  {
    page: 'access/projects.md',
    steps: ["echo 'services: {web: {image: nginx:alpine}}' >shop.yaml", ['Projects']],
    output: /production--shop_web/,
  },
  {
    page: 'access/quotas.md',
    steps: [['Quotas']],
    output: /staging\.example\.com/,
  },
  {
    page: 'clients.md',
    steps: [
      CREATE_WEB,
      ['`swarm` CLI'],
      ['REST API', 0],
      'curl() { command curl --fail-with-body "$@"; }',
      ['REST API', 1],
    ],
    output: /"name":"hello".*"openapi"/s,
  },
];
