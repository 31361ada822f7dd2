/** The environment variables in the fields of a plan. */

/** Whether a field is the `env` of one of a service's containers. */
export const isEnvPath = (path: string): boolean =>
  /^(?:\w*[cC]ontainers\.[^.]+\.)?env$/.test(path);

/** Values by name. `json`: one side of such a field. */
export const variablesIn = (json: string): ReadonlyMap<string, string> =>
  new Map(
    (json === '' ? [] : (JSON.parse(json) as readonly string[])).map((one) => [
      one.replace(/=[^]*/, ''),
      one.replace(/^[^=]*=?/, ''),
    ]),
  );
