/** The request for each type of channel that is reached over HTTP. Text goes only into JSON bodies, never into headers. Pure. */
import type { HttpRequest } from '#lib/http-request-io';
import { AlertChannelType } from '#proto';
import type { AlertChannel } from '#proto';
import { bodyOf, labelOf, titleOf } from './message-text.ts';
import type { Message } from './outbox.ts';
import { signatureHeaders, webhookBody } from './webhook.ts';

const json = { 'content-type': 'application/json' };

const post = (url: URL, body: object): HttpRequest => ({
  url: url.href,
  method: 'POST',
  headers: json,
  body: JSON.stringify(body),
});

/** Mentions and links in Slack are written in angle brackets. */
const slackText = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

function slackRequest(url: URL, message: Message): HttpRequest {
  const title = slackText(titleOf(message));
  return post(url, {
    text: `${title}\n${bodyOf(message, { max: 3_000 }, slackText)}`,
    mrkdwn: false,
    parse: 'none',
    link_names: false,
    unfurl_links: false,
    unfurl_media: false,
  });
}

/** Discord cannot turn markup off. Lines begin with our own words, so those marks that count only there are left alone. */
const discordText = (text: string): string => text.replace(/[\\*_~`|<>[\]@]|:(?! )/g, '\\$&');

const discordSuppressEmbeds = 1 << 2;

function discordRequest(url: URL, message: Message): HttpRequest {
  // Otherwise Discord answers before it has saved the message.
  url.searchParams.set('wait', 'true');
  const title = `**${discordText(titleOf(message))}**\n`;
  return post(url, {
    content: title + bodyOf(message, { max: 2_000 - title.length }, discordText),
    allowed_mentions: { parse: [] },
    flags: discordSuppressEmbeds,
  });
}

const ntfyStyles = {
  CRITICAL: { priority: 4, tags: ['rotating_light'] },
  WARNING: { priority: 3, tags: ['warning'] },
  RESOLVED: { priority: 2, tags: ['white_check_mark'] },
} as const;

/** JSON is sent to the server's root, and names the topic. A body above 4,096 bytes would become an attachment. */
function ntfyRequest(url: URL, message: Message): HttpRequest {
  const topicAt = url.pathname.lastIndexOf('/') + 1;
  const topic = url.pathname.slice(topicAt);
  url.pathname = url.pathname.slice(0, topicAt);
  const styles = message.alerts.map((alert) => ntfyStyles[labelOf(alert)]);
  const measure = (text: string): number => new TextEncoder().encode(text).length;
  return post(url, {
    topic,
    title: titleOf(message),
    message: bodyOf(message, { max: 3_500, measure }),
    ...styles.toSorted((a, b) => b.priority - a.priority)[0],
  });
}

/** A user and password in the URL become basic authentication. */
export function httpRequestOf(
  { spec, signingSecret }: AlertChannel,
  message: Message,
): HttpRequest {
  const url = new URL(spec?.address ?? '');
  switch (spec?.type) {
    case AlertChannelType.SLACK:
      return slackRequest(url, message);
    case AlertChannelType.DISCORD:
      return discordRequest(url, message);
    case AlertChannelType.NTFY:
      return ntfyRequest(url, message);
    case AlertChannelType.HEARTBEAT:
      return { url: url.href, method: 'GET' };
    default: {
      const body = webhookBody(message);
      const headers = { ...json, ...signatureHeaders(signingSecret, message, body) };
      return { url: url.href, method: 'POST', headers, body };
    }
  }
}
