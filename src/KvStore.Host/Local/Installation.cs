namespace KvStore.Host.Local;

/// <summary>
/// How this program was started: as the tool <c>kvstore</c>, as a published or built <c>KvStore.Host</c>, or through
/// <c>dotnet</c>. Child processes, help text and hints use the same form.
/// </summary>
/// <param name="executable">The full path of the process's executable.</param>
/// <param name="folder">The folder of the program's assemblies.</param>
internal sealed class Installation(string executable, string folder)
{
    private const string Project = "KvStore.Host";

    public static Installation Current { get; } = new(Environment.ProcessPath!, AppContext.BaseDirectory);

    /// <summary>The command that starts this program from any directory.</summary>
    public IReadOnlyList<string> Command =>
        Path.GetFileNameWithoutExtension(executable) == "dotnet"
            ? [executable, Path.Combine(folder, Project + ".dll")]
            : [executable];

    /// <summary>The same command without folders, for help text.</summary>
    public string Name => string.Join(' ', Command.Select(Path.GetFileName));

    /// <summary>The full path of the <c>kv</c> that was installed or built with this program, or null.</summary>
    public string? FindKv()
    {
        var kv = OperatingSystem.IsWindows() ? "kv.exe" : "kv";
        var installed = Path.Combine(Path.GetDirectoryName(Command[^1])!, kv);
        // In a checkout, src/KvStore.Cli has the same bin/Release/net11.0 as src/KvStore.Host.
        var built = Path.Combine(
            folder.Replace(Path.Combine(Project, "bin"), Path.Combine("KvStore.Cli", "bin"), StringComparison.Ordinal),
            kv);
        return Array.Find([built, installed], File.Exists);
    }
}
