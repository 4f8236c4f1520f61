using System.Collections;
using KvStore.Host.RedisConf;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host.Lifetime;

/// <summary>Adds to the errors of a container's first start what to change in its <c>docker run</c> line.</summary>
internal static class ContainerAdvice
{
    private const string ForPassword = "Start the container with -e KV__CLIENTS__PASSWORD=PASSWORD, for port 6100. To "
        + "replace Redis's image on port 6379, use -e REDIS_PASSWORD=PASSWORD or the command redis-server.";

    private const string ForVolume = "If the volume has another owner, start the container as that owner, such as "
        + "with --user 999, or give the volume to the image's user, 1654.";

    /// <summary>The cause's text, which is unchanged outside the image.</summary>
    public static string AddTo(string text, Exception cause, IDictionary environment)
    {
        if (!ImageVariables.AreInImage(environment))
            return text;
        if (cause is DataFolderException { InnerException: UnauthorizedAccessException })
            return $"{text} {ForVolume}";
        var lacksPassword = cause is NodeSettingsException
            && text.Contains("remote access without a password", StringComparison.Ordinal);
        return lacksPassword ? $"{text} {ForPassword}" : text;
    }
}
