/** The functions available in chart templates: Helm's, and sprig's except for cryptography and host access. */
import { messageOf } from './errors.ts';
import { TemplateSet } from './template/template-set.ts';
import type { TemplateSetOptions } from './template/template-set.ts';
import type { TemplateFunction, TemplateFunctions } from './template/values.ts';
import { withArities, withArity } from './template/chart/arity.ts';
import { printed, text } from './template/chart/arguments.ts';
import { dateFunctions } from './template/chart/dates-io.ts';
import { dictFunctions } from './template/chart/dicts.ts';
import { digestFunctions } from './template/chart/digests-io.ts';
import { durationFunctions } from './template/chart/durations.ts';
import { encodingFunctions } from './template/chart/encoding.ts';
import { listFunctions } from './template/chart/lists.ts';
import { logicFunctions } from './template/chart/logic.ts';
import { numberFunctions } from './template/chart/numbers.ts';
import { regexFunctions } from './template/chart/regex-io.ts';
import { stringFunctions } from './template/chart/strings.ts';
import { unavailableFunctions } from './template/chart/unavailable.ts';
import { urlFunctions } from './template/chart/urls.ts';
import { versionFunctions } from './template/chart/versions.ts';

export { put } from './template/chart/arguments.ts';
export { toYaml } from './template/chart/encoding.ts';
export { globExpression, linearExpression } from './template/chart/expressions.ts';
export { matchesVersion } from './template/chart/versions.ts';
export { parseYaml } from './template/chart/yaml.ts';

const functions: TemplateFunctions = withArities({
  ...dateFunctions,
  ...dictFunctions,
  ...digestFunctions,
  ...durationFunctions,
  ...encodingFunctions,
  ...listFunctions,
  ...logicFunctions,
  ...numberFunctions,
  ...regexFunctions,
  ...stringFunctions,
  ...urlFunctions,
  ...versionFunctions,
});

export interface ChartTemplateOptions extends Omit<TemplateSetOptions, 'functions'> {
  /** Gets the messages of `required` and `fail`, which then do not abort rendering. */
  readonly onRefusal?: (message: string) => void;
}

/** Templates with these functions, `include` and `tpl`. */
export function chartTemplates(options: ChartTemplateOptions = {}): TemplateSet {
  const { onRefusal } = options;
  const lenient =
    (name: 'required' | 'fail'): TemplateFunction =>
    (...args) => {
      try {
        return functions[name]?.(...args);
      } catch (error) {
        if (onRefusal === undefined) throw error;
        onRefusal(messageOf(error));
        return '';
      }
    };
  const templates: TemplateSet = new TemplateSet({
    noValue: '',
    ...options,
    functions: {
      ...unavailableFunctions,
      ...functions,
      include: withArity(2, (name, data) => templates.include(text(name), data)),
      required: withArity(2, lenient('required')),
      fail: withArity(1, lenient('fail')),
      tpl: withArity(2, (source, data) => templates.evaluate(printed(source), data)),
    },
  });
  return templates;
}
