using KvStore.Client;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Access;

/// <summary>Ends a request with an error, which the client gets as <c>{"code": …, "message": …}</c>.</summary>
/// <param name="code">The store's error code, or one of the API's own.</param>
/// <param name="message">The cause, for people.</param>
internal sealed class ApiException(string code, string message) : Exception(message)
{
    public string Code { get; } = code;

    /// <summary>The HTTP status of the code.</summary>
    public int Status => Code switch
    {
        "NOAUTH" or "WRONGPASS" => StatusCodes.Status401Unauthorized,
        "NOPERM" or "FORBIDDEN" or "HTTPSREQUIRED" => StatusCodes.Status403Forbidden,
        "NOTFOUND" => StatusCodes.Status404NotFound,
        "WRONGTYPE" or "CONFLICT" => StatusCodes.Status409Conflict,
        "TOOLARGE" => StatusCodes.Status413PayloadTooLarge,
        "MEDIATYPE" => StatusCodes.Status415UnsupportedMediaType,
        "THROTTLED" => StatusCodes.Status429TooManyRequests,
        "LOADING" or "MISCONF" or "NOLEADER" or "NOQUORUM" or "CLUSTERDOWN" or "TRYAGAIN" or "READONLY"
            or "BUSY" or "UNAVAILABLE" or "NOREPLICAS" => StatusCodes.Status503ServiceUnavailable,
        "TIMEOUT" => StatusCodes.Status504GatewayTimeout,
        "OOM" => StatusCodes.Status507InsufficientStorage,
        _ => StatusCodes.Status400BadRequest,
    };

    /// <summary>The error for a request that is malformed.</summary>
    public static ApiException Invalid(string message) => new("INVALID", message);

    /// <summary>Returns the reply, or throws it if it is an error.</summary>
    public static Reply ThrowIfError(Reply reply) => reply.IsError ? throw Of(reply) : reply;

    /// <summary>The exception for an error reply.</summary>
    public static ApiException Of(Reply error) =>
        error.ToString().Split(' ', 2) is [var code, var message] ? new(code, message) : new("ERR", error.ToString());
}
