import { describe, expect, test } from 'vitest';

import { compileTemplate as compile, type Template, type TemplateOptions } from './template.ts';

const compileTemplate = (text: string, options: Partial<TemplateOptions> = {}): Template =>
  compile(text, { what: 'it', ...options });

const SERVICE = {
  id: 'abc',
  spec: { name: 'web', labels: { zone: 'east', tier: 'front' }, args: ['a', 'b'] },
  tasks: { running: 2, desired: 3 },
};

describe('templates', () => {
  test.each([
    ['{{.ID}} {{.Spec.Name}}', 'abc web'],
    ['{{.spec.name | upper | printf "%-5s|"}}', 'WEB  |'],
    ['{{json .Spec.Labels}}', '{"zone":"east","tier":"front"}'],
    ['{{.Spec.Labels}} {{.Spec.Args}}', 'map[tier:front zone:east] [a b]'],
    ['{{range .Spec.Args}}<{{.}}>{{else}}none{{end}}', '<a><b>'],
    ['{{range $key, $value := .Spec.Labels}}{{$key}}={{$value}} {{end}}', 'zone=east tier=front '],
    ['{{range $i, $a := .Spec.Args}}{{$i}}{{$a}}{{end}}', '0a1b'],
    ['{{if lt .Tasks.Running .Tasks.Desired}}bad{{else}}good{{end}}', 'bad'],
    ['{{if eq .ID "x"}}1{{else if eq .ID "abc"}}2{{else}}3{{end}}', '2'],
    ['{{with .Spec}}{{.Name}} of {{$.ID}}{{end}}', 'web of abc'],
    ['{{index .Spec.Labels "zone"}} {{len .Spec.Args}}', 'east 2'],
    ['{{$name := .Spec.Name}}{{$name}}', 'web'],
    ['{{(index .Spec.Args 0)}}{{join .Spec.Args ","}}', 'aa,b'],
    ['a {{- /* nothing */ -}} b', 'ab'],
    ['{{and .ID nil}}|{{or "" .ID}}|{{not .ID}}', '<no value>|abc|false'],
    ['{{.Spec.Absent}}', '<no value>'],
    ['{{"}}"}}', '}}'],
    ['{{$n := 1}}{{if .ID}}{{$n = 2}}{{$n := 3}}{{end}}{{$n}}', '2'],
    ['{{if $x := .ID}}{{$x}}{{end}}', 'abc'],
    ['{{range .Spec.Args}}{{if eq . "b"}}{{break}}{{end}}{{.}}{{end}}', 'a'],
    ['{{range $i, $_ := .Spec.Args}}{{if eq $i 0}}{{continue}}{{end}}{{.}}{{end}}', 'b'],
    ['{{range 3}}{{.}}{{end}}', '012'],
    ['{{or .ID (index .Spec 0 0)}}', 'abc'],
    ['{{print 1 2 "a" 3}}', '1 2a3'],
    [`{{urlquery "a b&c'é"}}`, 'a+b%26c%27%C3%A9'],
    ['{{printf "%05.1f|%q|%%" 2.25 "x"}}', '002.3|"x"|%'],
    ['a\n  {{- if .ID}}\nb\n{{- end}}\nc', 'a\nb\nc'],
  ])('%s', (template, text) => {
    expect(compileTemplate(template)(SERVICE)).toBe(text);
  });

  test.each([
    ['{{.Name', /missing }}/],
    ['{{nope .ID}}', /unknown function "nope"/],
    ['{{constructor .ID}}', /unknown function "constructor"/],
    ['{{if .ID}}x', /no \{\{end\}\}/],
    ['{{end}}', /unexpected \{\{end\}\}/],
    ['{{}}', /empty/],
    ['{{.ID "x"}}', /cannot take arguments/],
    ['{{.ID | .Spec}}', /only a function/],
    ['{{% x}}', /invalid syntax/],
    ['{{break}}', /outside of \{\{range\}\}/],
    ['{{define "a"}}{{end}}', /\{\{define\}\} is not supported/],
    ['{{if 1}}'.repeat(50_000), /nesting is too deep/],
  ])('rejects %s', (template, reason) => {
    expect(() => compileTemplate(template)).toThrow(reason);
  });

  test('lists the available fields for an unknown field', () => {
    expect(() => compileTemplate('{{.Nmae}}')(SERVICE)).toThrow(
      /unknown field \.Nmae; available fields: \.id, \.spec/,
    );
  });

  test.each([
    ['one\n{{if .ID}}\n{{nope}}{{end}}', 'it, line 3: unknown function "nope"'],
    ['{{/* one\ntwo */}}\n{{if .ID}}\n\n', 'it, line 5: {{if}} on line 3 has no {{end}}'],
    ['\n{{end}}', 'it, line 2: unexpected {{end}}'],
    ['\n\n{{.ID', 'it, line 3: unclosed action "{{.ID": missing }}'],
  ])('reports the line of the error in %j', (template, reason) => {
    expect(() => compileTemplate(template)).toThrow(reason);
  });

  test('checks declared fields at compile time, in every branch', () => {
    const fields = { Node: { ID: null, Labels: null } };
    const read = (template: string): unknown => compileTemplate(template, { fields });
    expect(
      read('{{.Node.ID}}{{$.Node.Labels.a}}{{with .Node}}{{.ID}}{{range .Labels}}{{.x}}{{end}}{{end}}'),
    ).toBeTypeOf('function');
    expect(() => read('{{if false}}{{.Node.Id}}{{end}}')).toThrow(
      'unknown field .Id; available fields: .ID, .Labels',
    );
    expect(() => read('{{with .Node}}{{.Name}}{{end}}')).toThrow('unknown field .Name');
    expect(() => read('{{range .Node.Labels}}{{$.Task}}{{end}}')).toThrow(
      'unknown field .Task; available fields: .Node',
    );
  });

  test.each([
    ['{{range 1000}}{{range 2000}}{{end}}{{end}}', 'it: too many evaluation steps'],
    ['{{range 2000000}}{{end}}', 'it: too many evaluation steps'],
    ['{{$x := "aaaa"}}{{range 99}}{{$x = print $x $x}}{{end}}', 'it: output is too long'],
    ['{{$x := printf "%1000s" ""}}{{range 5000}}{{$x}}{{end}}', 'it: output is too long'],
  ])('aborts %s at a resource limit', (template, reason) => {
    expect(() => compileTemplate(template)({})).toThrow(reason);
  });
});

test('counts the items of a loop that ends early', () => {
  const template = compileTemplate('{{range 5}}{{range 300000}}{{break}}{{end}}{{end}}', { what: 'tag' });
  expect(() => template({})).toThrow('too many evaluation steps');
});
