// An OpenID provider on loopback for the tests: npm's `oidc-provider`, which accepts every login name with any
// password.
//
// usage: node oidc_provider.mjs PORT REDIRECT_URI; the client's secret is in CLIENT_SECRET.
// It prints `ready` when it listens.

import { Provider } from 'oidc-provider';

const [port, redirect] = process.argv.slice(2);
const issuer = `http://127.0.0.1:${port}`;
const grants = ['authorization_code', 'urn:ietf:params:oauth:grant-type:device_code'];
const signOut = redirect.replace(/callback$/, 'sign-out');
const client = {
  backchannel_logout_uri: signOut,
  redirect_uris: [redirect],
  grant_types: grants,
  response_types: ['code'],
};

const provider = new Provider(issuer, {
  clients: [
    { ...client, client_id: 'charter', client_secret: process.env.CLIENT_SECRET },
    { ...client, client_id: 'public', token_endpoint_auth_method: 'none' },
    { ...client, client_id: 'posting', client_secret: process.env.CLIENT_SECRET, token_endpoint_auth_method: 'client_secret_post' },
    { client_id: 'robot', client_secret: 'robot', grant_types: ['client_credentials'], response_types: [], redirect_uris: [] },
  ],
  acrValues: ['silver', 'gold'],
  claims: { openid: ['sub', 'amr'], email: ['email', 'email_verified'] },
  conformIdTokenClaims: false,
  cookies: { keys: ['for tests alone'] },
  // By default it calls no loopback address. The server under test has one.
  fetch: (url, options) => fetch(url, url === signOut ? { ...options, dispatcher: undefined } : options),
  features: {
    backchannelLogout: { enabled: true },
    deviceFlow: { enabled: true },
    // The page of a sign-out has its answer in the form, because the browser of the tests presses no buttons.
    rpInitiatedLogout: {
      logoutSource(context, form) {
        context.body = form.replace('</form>', '<input name="logout" value="yes"></form>');
      },
    },
    clientCredentials: { enabled: true },
    // An access token for an application is a JSON Web Token.
    resourceIndicators: {
      getResourceServerInfo: (_, audience) => ({ scope: '', audience, accessTokenFormat: 'jwt' }),
    },
  },
  // Its e-mail addresses must not be trusted: `mallory` claims the administrator's.
  findAccount: (_, id) => ({
    accountId: id,
    claims: () => ({ sub: id, email: `${id === 'mallory' ? 'ada' : id}@example.org`, email_verified: true }),
  }),
  pkce: { required: () => true },
});

// The login name `grace/gold/otp` is `grace`, who signs in with that class, and that method beside the password.
const finish = provider.interactionFinished.bind(provider);
provider.interactionFinished = (request, response, result, options) => {
  if (!result.login) return finish(request, response, result, options);
  const [accountId, acr, ...methods] = result.login.accountId.split('/');
  return finish(request, response, { login: { accountId, acr, amr: ['pwd', ...methods] } }, options);
};

provider.listen(Number(port), '127.0.0.1', () => console.log('ready'));
