namespace KvStore.Backup.Storage;

/// <summary>Opens a location: a folder's path, or <c>s3://bucket/prefix</c>.</summary>
public static class ObjectStore
{
    private const string Scheme = "s3://";

    /// <summary>Loaded by name, so that only applications that use a bucket need the AWS SDK.</summary>
    private const string S3Type = "KvStore.S3.S3ObjectStore, KvStore.S3";

    /// <summary>Whether the location is in a bucket.</summary>
    public static bool IsBucket(string location) => location.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase);

    /// <summary>Appends a key to a location.</summary>
    public static string Combine(string location, string key) =>
        IsBucket(location) ? location + (location.EndsWith('/') ? "" : "/") + key : Path.Combine(location, key);

    /// <summary>Returns the store, without contacting it.</summary>
    /// <exception cref="IOException">The URL is invalid, or the package for S3 is missing.</exception>
    public static IObjectStore Open(string location)
    {
        if (!IsBucket(location))
            return new FolderStore(location);
        var parts = Combine(location, "")[Scheme.Length..].Split('/', 2);
        // The URL is not repeated, because it may contain a secret.
        if (parts[0].Length == 0 || !parts[0].All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' or '_'))
            throw new IOException("invalid bucket name: write s3://BUCKET/PREFIX, without credentials or a host");
        var type = Type.GetType(S3Type)
            ?? throw new IOException($"{location} needs the package KvStore.S3: add it to the application");
        return (IObjectStore)Activator.CreateInstance(type, parts[0], parts[1])!;
    }
}
