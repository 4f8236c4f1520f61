using System.Collections;
using KvStore.Hocon;

namespace KvStore.Host.RedisConf;

/// <summary>
/// The environment variables of the images of Valkey, Redis Stack and Bitnami. Clients use some of the same names, so
/// only our image reads them. An empty variable counts as absent, and <c>NAME_FILE</c> overrides <c>NAME</c>.
/// </summary>
internal sealed class ImageVariables(IDictionary environment)
{
    /// <summary>The Dockerfile sets it to <c>yes</c>.</summary>
    private const string Marker = "KVSTORE_IN_IMAGE";

    /// <summary>Whether this is the environment of the image that the Dockerfile builds.</summary>
    public static bool AreInImage(IDictionary environment) => environment[Marker] is "yes";

    public bool Has(string name) => environment[name] is string { Length: > 0 };

    /// <summary>The variable with this name, if it is set.</summary>
    public ImageVariable? Find(string name)
    {
        if (environment[name + "_FILE"] is not string { Length: > 0 } path)
            return environment[name] is string { Length: > 0 } value ? new(name, value) : null;
        var file = new ImageVariable(name + "_FILE", path);
        return file with { Value = ReadSecret(path, file.Position) };
    }

    /// <summary>One of Bitnami's, which begin with <c>REDIS_</c> or <c>VALKEY_</c>.</summary>
    public ImageVariable? FindEither(string suffix)
    {
        var (redis, valkey) = (Find("REDIS_" + suffix), Find("VALKEY_" + suffix));
        if (redis is not null && valkey is not null && redis.Value != valkey.Value)
            throw redis.Error($"differs from {valkey.Name}; remove one of them");
        return redis ?? valkey;
    }

    /// <summary>Reads a file without its last line end. The path is not shown, since it may be the secret.</summary>
    public static string ReadSecret(string path, SourcePosition namedAt)
    {
        try
        {
            return UserFile.ReadPassword(path) is { Length: > 0 } secret
                ? secret
                : throw new HoconException(namedAt, "the file is empty");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Only the path of a file that exists is certainly no secret.
            throw new HoconException(namedAt, error is IOException && Path.Exists(path)
                ? $"the file cannot be read: {error.Message}"
                : "the file does not exist, or the container's user cannot read it");
        }
    }
}

/// <summary>A variable that is set. Errors never quote its value, which may be a secret.</summary>
internal sealed record ImageVariable(string Name, string Value)
{
    public SourcePosition Position => new(Name, 1, 1);

    /// <summary>The value split at white space. As in the other images, quotes are plain characters.</summary>
    public string[] Words => Value.Split([' ', '\t', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    public bool IsYes => Value.ToLowerInvariant() switch
    {
        "yes" or "true" or "1" => true,
        "no" or "false" or "0" => false,
        _ => throw Error("must be yes or no"),
    };

    public Directive Means(string name, params string[] values) =>
        new(name, values, Position) { IsFlag = true, IsVariable = true };

    /// <summary>The directive that takes the value as it is.</summary>
    public Directive As(string name) => Means(name, Value);

    public HoconException Error(string predicate) => new(Position, $"the variable {predicate}");

    public override string ToString() => Name;
}
