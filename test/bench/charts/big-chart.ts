/** A chart with 200 objects in 200 templates, written as public charts are: named templates, checksums and `toYaml`. */

const helpers = `{{- define "shop.name" -}}
{{- printf "%s-%s" .root.Release.Name .part | trunc 63 | trimSuffix "-" }}
{{- end }}

{{- define "shop.selector" -}}
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .part }}
{{- end }}

{{- define "shop.labels" -}}
{{ include "shop.selector" . }}
helm.sh/chart: {{ printf "%s-%s" .root.Chart.Name .root.Chart.Version | replace "+" "_" }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- with .root.Values.commonLabels }}
{{ tpl (toYaml .) $.root }}
{{- end }}
{{- end }}
`;

const head = (
  part: string,
  apiVersion: string,
  kind: string,
): string => `{{- $values := .Values.${part} }}
{{- $context := dict "root" . "part" "${part}" }}
apiVersion: ${apiVersion}
kind: ${kind}
metadata:
  name: {{ include "shop.name" $context }}
  labels: {{- include "shop.labels" $context | nindent 4 }}
`;

const selector = `  selector:
    matchLabels: {{- include "shop.selector" $context | nindent 6 }}`;

const templatesOf = (part: string): Readonly<Record<string, string>> => ({
  deployment: `${head(part, 'apps/v1', 'Deployment')}spec:
  replicas: {{ $values.replicas }}
${selector}
  template:
    metadata:
      labels: {{- include "shop.labels" $context | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/${part}/config.yaml") . | sha256sum }}
    spec:
      containers:
        - name: main
          image: "{{ $values.image.repository }}:{{ $values.image.tag | default .Chart.AppVersion }}"
          args: {{- toYaml $values.args | nindent 12 }}
          securityContext: {{- toYaml $values.securityContext | nindent 12 }}
          resources: {{- toYaml $values.resources | nindent 12 }}
          env:
            {{- range $name, $value := $values.env }}
            - name: {{ $name }}
              value: {{ $value | quote }}
            {{- end }}
            - name: PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ include "shop.name" $context }}
                  key: password
          ports:
            - name: http
              containerPort: {{ $values.port }}
          livenessProbe: {{- toYaml $values.probe | nindent 12 }}
          readinessProbe: {{- toYaml $values.probe | nindent 12 }}
          volumeMounts:
            - name: config
              mountPath: /etc/app
      volumes:
        - name: config
          configMap:
            name: {{ include "shop.name" $context }}
`,
  service: `${head(part, 'v1', 'Service')}spec:
  selector: {{- include "shop.selector" $context | nindent 4 }}
  ports:
    - name: http
      port: 80
      targetPort: http
`,
  config: `${head(part, 'v1', 'ConfigMap')}data:
  app.yaml: |
    {{- toYaml $values.config | nindent 4 }}
`,
  secret: `${head(part, 'v1', 'Secret')}data:
  password: {{ $values.password | default (randAlphaNum 16) | b64enc | quote }}
`,
  budget: `${head(part, 'policy/v1', 'PodDisruptionBudget')}spec:
  maxUnavailable: 1
${selector}
`,
});

const valuesOf = (part: string): string => `## The settings of ${part}.
${part}:
  replicas: 2
  port: 8080
  image:
    repository: registry.example/${part}
    ## Default: the chart's appVersion.
    tag: ""
  args:
    - serve
    - --config=/etc/app/app.yaml
  ## Default: a random one.
  password: ""
  env:
    LOG_LEVEL: info
    WORKERS: 4
  config:
    listen: ":8080"
    cache:
      enabled: true
      seconds: 60
  securityContext:
    runAsUser: 1001
    readOnlyRootFilesystem: true
    capabilities:
      drop: ["ALL"]
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
    limits:
      memory: 256Mi
  probe:
    periodSeconds: 10
    httpGet:
      path: /healthz
      port: http
`;

const parts = Array.from({ length: 40 }, (_, at) => `part${at}`);

/** Contents by path. */
export const bigChart: Readonly<Record<string, string>> = {
  'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0\nappVersion: "1.0"\n',
  'values.yaml': `commonLabels:\n  team: "{{ .Release.Name }}"\n${parts.map(valuesOf).join('')}`,
  'templates/_helpers.tpl': helpers,
  ...Object.fromEntries(
    parts.flatMap((part) =>
      Object.entries(templatesOf(part)).map(([name, text]) => [
        `templates/${part}/${name}.yaml`,
        text,
      ]),
    ),
  ),
};
