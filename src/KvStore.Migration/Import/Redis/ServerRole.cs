namespace KvStore.Migration.Import.Redis;

/// <summary>A server's name in errors, and the advice if it needs a password.</summary>
internal sealed record ServerRole(string Name, string HowToLogIn)
{
    public static ServerRole Source { get; } = OfUrl("the source", SourceUrl.PasswordVariable);

    public static ServerRole OfUrl(string name, string variable) => new(name, $"set {variable}, or put it in the URL");
}
