using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <content>Reads the <see cref="DamagedFiles"/> of a repair.</content>
public sealed partial class FileDisk
{
    /// <inheritdoc/>
    bool IRepairableDisk.MayKeepDamaged => DamagedFiles.NextPath(Folder) is not null;

    /// <inheritdoc/>
    IReadOnlyList<string> IRepairableDisk.KeptFiles => DamagedFiles.FindCurrent(this) is { } path
        ? [.. new DirectoryInfo(path).EnumerateFiles().Select(static file => file.Name).Order(StringComparer.Ordinal)]
        : [];

    /// <inheritdoc/>
    IDiskFile IRepairableDisk.OpenKept(string name) => new OpenFile(name, File.OpenHandle(
        Path.Combine(DamagedFiles.FindCurrent(this) ?? throw new IOException("The damaged files were removed."), name),
        share: FileShare.ReadWrite | FileShare.Delete));
}
