import { expandTemplate, type TemplateContext } from '@skep/model';

const SAMPLE: TemplateContext = {
  Service: { ID: 's'.repeat(25), Name: 'stack_service', Labels: {} },
  Node: { ID: 'n'.repeat(25), Hostname: 'host', Platform: { Architecture: 'x86_64', OS: 'linux' } },
  Task: { ID: 't'.repeat(25), Name: 'stack_service.1', Slot: '1' },
};

const ESCAPED = '{{"{{"}}';

/**
 * Nodes expand Swarm's templates in environment variables. This escapes a template that is meant for the program, such as
 * `{{ .GatewayID }}`, so that it arrives unchanged. The error does not quote the value, which may be a password.
 */
export function withLiteralBraces(name: string, value: string, onError: (message: string) => void): string {
  const isForSwarm = /[{\s($]\.(?:Service|Node|Task)\./.test(value);
  try {
    // A template for Swarm is only compiled: whether it can be expanded depends on the task.
    expandTemplate(isForSwarm ? `{{if false}}${value} {{end}}` : value, SAMPLE, name);
    return value;
  } catch {
    if (isForSwarm) {
      onError(
        `${name} is not a valid template; check its fields of .Service, .Node and .Task, or write ${ESCAPED} for literal braces`,
      );
    }
    return value.replaceAll('{{', ESCAPED);
  }
}
