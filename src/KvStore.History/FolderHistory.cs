using KvStore.Core.Log;
using Microsoft.Win32.SafeHandles;

namespace KvStore.History;

/// <summary>The files in a node's data folder. It takes no lock and changes nothing.</summary>
/// <remarks>Only a running node itself can list its files, since it knows how much of them is synced.</remarks>
/// <param name="folder">The node's own folder, which has its log.</param>
public sealed class FolderHistory(string folder) : IHistorySource
{
    private readonly string[] _folders = [folder, Path.Combine(folder, LogFormat.HistoryFolder)];

    /// <inheritdoc/>
    public string Name => folder;

    /// <inheritdoc/>
    /// <exception cref="DirectoryNotFoundException">The folder does not exist.</exception>
    public Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<HistoryFile>>(
        [
            .. _folders.Where(path => path == folder || Directory.Exists(path))
                .SelectMany(static path => new DirectoryInfo(path).EnumerateFiles())
                .Where(static file => LogFormat.HasRecords(file.Name) && file.Exists)
                .Select(static file => new HistoryFile(file.Name, file.Length))
                .DistinctBy(static file => file.Name, StringComparer.Ordinal)
                .OrderBy(static file => file.Name, StringComparer.Ordinal),
        ]);

    /// <inheritdoc/>
    public async ValueTask<int> ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        using var handle = Open(file);
        return await RandomAccess.ReadAsync(handle, buffer, offset, cancellation).ConfigureAwait(false);
    }

    // A running node may move the file at any time, but only from the first folder to the second.
    private SafeFileHandle Open(string file)
    {
        foreach (var parent in LogFormat.HasRecords(file) ? _folders : [])
        {
            try
            {
                return File.OpenHandle(Path.Combine(parent, file), share: FileShare.ReadWrite | FileShare.Delete);
            }
            catch (IOException error) when (error is FileNotFoundException or DirectoryNotFoundException)
            {
                // It may be in the next one.
            }
        }
        throw new FileNotFoundException($"{file} is not in the history of {folder}.", file);
    }
}
