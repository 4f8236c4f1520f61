using System.Net;
using KvStore.Client;
using KvStore.Node;
using KvStore.Node.Observation;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Access;

/// <summary>Admits requests to the API, and connects them to the gateway as their user. Thread-safe.</summary>
internal sealed class ApiAccess(WebSettings settings, NodeEndpoints node, TimeProvider time)
{
    private readonly LoginThrottle _throttle = new(time);

    public BrowserSessions Sessions { get; } = new(time);

    /// <summary>True if the gateway needs a login.</summary>
    public bool NeedsLogin => Gateway.NeedsLogin;

    private ILocalGateway Gateway => node.Local ?? throw new ApiException("UNAVAILABLE", "this node has no gateway");

    /// <inheritdoc cref="ILocalGateway.ClaimBuffer"/>
    public IBufferClaim? ClaimBuffer() => node.Local?.ClaimBuffer();

    /// <summary>Checks where a request comes from.</summary>
    /// <exception cref="ApiException">The request is refused.</exception>
    public void CheckOrigin(HttpContext context) => new RequestPolicy(
        settings.Api,
        node.Gateway?.Address ?? IPAddress.Loopback,
        NeedsLogin,
        Gateway.Tls is { Port: null },
        Gateway.Tls?.ClientCertificates ?? ClientCertificates.None)
    {
        IsSocketOnly = node is { Gateway: null, UnixSocket: not null },
        SharedBy = settings.SharedBy,
    }.Check(context);

    /// <summary>True if a request claims no identity and needs none, so that there is nothing to verify.</summary>
    public bool IsAnonymous(HttpContext context) =>
        !NeedsLogin
        && context.Connection.ClientCertificate is null
        && !context.Request.Headers.ContainsKey(BrowserSessions.TokenHeader)
        && context.Request.Headers.Authorization.Count == 0;

    /// <summary>Connects as the user of the request's session, its Basic credentials, or its certificate.</summary>
    /// <exception cref="ApiException">The login failed.</exception>
    public async Task<StoreConnection> ConnectAsync(HttpContext context)
    {
        if (Sessions.Find(context) is not { } credentials)
        {
            return context.Request.Headers.Authorization.ToString() is { Length: > 0 } header
                ? await LogInAsync(context, Credentials.FromHeader(header))
                : await OpenAsync(context, credentials: null);
        }
        try
        {
            return await OpenAsync(context, credentials);
        }
        catch (ApiException error) when (error.Code == "WRONGPASS")
        {
            Sessions.End(context);
            throw new ApiException("NOAUTH", "the user's password has changed, or the user is disabled; log in again");
        }
    }

    /// <summary>Connects with credentials that have not been verified yet.</summary>
    /// <exception cref="ApiException">The login failed, or the client has failed too often.</exception>
    public Task<StoreConnection> LogInAsync(HttpContext context, Credentials credentials) => _throttle.AttemptAsync(
        context.Connection.RemoteIpAddress, () => OpenAsync(context, credentials), context.RequestAborted);

    private static IPEndPoint? EndPointOf(IPAddress? address, int port) => address is null ? null : new(address, port);

    private async ValueTask<StoreConnection?> TakeKeptAsync(HttpContext context, bool isAnonymous)
    {
        // A certificate logs in only as a connection opens.
        if ((isAnonymous && !IsAnonymous(context)) || context.Features.Get<KeptConnection>() is not { } kept)
            return null;
        var store = await kept.TakeAsync(isAnonymous);
        store?.Aborted = context.RequestAborted;
        return store;
    }

    private StoreConnection Connect(HttpContext context, bool isAnonymous)
    {
        var http = context.Connection;
        var pipe = Gateway.Connect(
            EndPointOf(http.RemoteIpAddress, http.RemotePort),
            EndPointOf(http.LocalIpAddress, http.LocalPort),
            http.ClientCertificate);
        return new(pipe, time, StoreConnection.MaxReplyBytes, context.RequestAborted) { IsAnonymous = isAnonymous };
    }

    private async Task<StoreConnection> OpenAsync(HttpContext context, Credentials? credentials)
    {
        // The web port outlives the store, which would never answer.
        if (node.IsStopping)
            throw new ApiException("UNAVAILABLE", "this node is shutting down; use another node");
        var kept = await TakeKeptAsync(context, isAnonymous: credentials is null);
        if (kept is { IsAnonymous: true })
            return kept;
        var store = kept ?? Connect(context, isAnonymous: credentials is null && IsAnonymous(context));
        KvValue[] login = credentials is null ? [] : ["AUTH", credentials.User, credentials.Password];
        try
        {
            await store.AskAsync(["HELLO", 3, .. login, "SETNAME", "web"]);
            return store;
        }
        catch (Exception error)
        {
            await store.DisposeAsync();
            if (error is ApiException { Code: "NOAUTH" })
                throw new ApiException("NOAUTH", "log in first; with curl, add --user NAME:PASSWORD");
            // HELLO itself is valid, so the gateway has refused the connection, as it does at max-clients.
            if (error is ApiException { Code: "ERR" })
                throw new ApiException("UNAVAILABLE", error.Message);
            throw;
        }
    }
}
