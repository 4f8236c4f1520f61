namespace KvStore.Backup.Redis;

/// <summary>
/// The folder that a node has taken over from Redis. Under Redis's names it has only what the node saves, so that no
/// backup job copies old data. Other files move into subfolders, each with one rename, and are never deleted.
/// A node without a data folder imports nothing, so it leaves them for a corrected start until it saves.
/// </summary>
/// <param name="rdb">Redis's <c>dbfilename</c>.</param>
/// <param name="aofFolder">Its <c>appenddirname</c> as a full path; empty for none.</param>
/// <param name="aofFile">Its <c>appendfilename</c> as a full path; empty for none.</param>
public sealed class RedisFolder(RdbFile rdb, string aofFolder, string aofFile)
{
    /// <summary>The subfolder of the files that Redis had at the switch.</summary>
    public const string Originals = "before-kvstore";

    /// <summary>The subfolder of files whose data the node may lack.</summary>
    public const string NotImported = "not-imported";

    /// <summary>The subfolder in which a node without a data folder keeps the last save of its previous run.</summary>
    private const string PreviousRun = "previous-run";

    /// <summary>A subfolder that has a file of the same name is followed by NAME.2, and so on.</summary>
    private const int MaxSubfolders = 1000;

    private Action? _beforeFirstSave;
    private string? _inUse;

    /// <summary>The file that the node saves.</summary>
    public RdbFile Rdb => rdb;

    /// <summary>The node's own folder, which must not move; null for none.</summary>
    public string? DataFolder { get; init; }

    /// <summary>When the node's database was created; null if it has none yet.</summary>
    public DateTime? CreatedAt { get; init; }

    /// <summary>The files and folders that were set aside without an import.</summary>
    public IEnumerable<string> Unimported => Subfolders(NotImported)
        .SelectMany(static folder => Directory.GetFileSystemEntries(folder)).Order(StringComparer.Ordinal);

    /// <summary>Whether the files at the switch were those of Valkey 9 or later.</summary>
    public bool WasValkey => Subfolders(Originals)
        .SelectMany(static folder => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)).Any(IsOfValkey);

    /// <summary>The files under Redis's names that the node has not written.</summary>
    public List<string> FindForeign()
    {
        List<string> found = File.Exists(rdb.FullName) && !rdb.IsOwn ? [rdb.FullName] : [];
        if (File.Exists(aofFile) && !AofPlaceholder.IsAt(aofFile))
            found.Add(aofFile);
        if (Directory.Exists(aofFolder) && Directory.GetFiles(aofFolder).Length > 0 && !HasDataFolder(aofFolder))
            found.Add(aofFolder);
        return found;
    }

    /// <summary>Whether a foreign file is from before the switch. Release 0.5.0 left such files in place.</summary>
    public bool IsOriginal(string path) => !rdb.IsClaimed && ModifiedAt(path) <= CreatedAt;

    /// <summary>Moves the foreign files at a start. After a kill, the next start goes on.</summary>
    /// <param name="hasImported">Whether this start has imported the files.</param>
    /// <param name="hadAof">Whether Redis would load only an AOF.</param>
    /// <param name="moved">Is told each old and new path.</param>
    /// <exception cref="IOException">A file cannot be moved, or a Redis is using it.</exception>
    public void TakeOver(bool hasImported, bool hadAof, Action<string, string> moved)
    {
        ThrowIfInUse();
        if (DataFolder is null)
        {
            _beforeFirstSave = () =>
            {
                MoveAll(hasImported, hadAof, moved: null);
                KeepPreviousRun();
            };
            return;
        }
        MoveAll(hasImported, hadAof, moved);
        rdb.Claim();
    }

    /// <summary>Replaces the RDB file. One that the node has not written is moved away first.</summary>
    /// <exception cref="IOException">The file cannot be written, or a Redis has used the folder.</exception>
    public void Save(Action<Stream> write) => rdb.Replace(write, () =>
    {
        ThrowIfInUse();
        _beforeFirstSave?.Invoke();
        _beforeFirstSave = null;
        if (File.Exists(rdb.FullName) && !rdb.IsOwn)
            Move([rdb.FullName], IsOriginal(rdb.FullName) ? Originals : NotImported, moved: null);
    });

    /// <summary>
    /// Refuses a folder in which a Redis runs, as in a rehearsal at another port. The refusal outlasts that Redis,
    /// whose last file is newer than the node's data.
    /// </summary>
    /// <exception cref="IOException">It is such a folder.</exception>
    public void ThrowIfInUse()
    {
        if ((_inUse ??= RunningRedis.In(rdb.Folder)) is { } process)
        {
            throw new IOException(
                $"a Redis or Valkey (process {process}) has used {rdb.Folder} since this node started, so the node "
                    + "saves nothing there until it restarts");
        }
    }

    private static DateTime ModifiedAt(string path) => Directory.Exists(path)
        ? Directory.GetFiles(path).Select(File.GetLastWriteTimeUtc).DefaultIfEmpty().Max()
        : File.GetLastWriteTimeUtc(path);

    private static bool IsOfValkey(string path)
    {
        using var file = File.OpenHandle(path);
        Span<byte> start = stackalloc byte["VALKEY".Length];
        return start[..RandomAccess.Read(file, start, fileOffset: 0)].SequenceEqual("VALKEY"u8);
    }

    private bool HasDataFolder(string folder) => DataFolder is not null
        && Path.GetRelativePath(folder, DataFolder) is var way && !Path.IsPathRooted(way)
        && !way.StartsWith("..", StringComparison.Ordinal);

    private string[] Subfolders(string name) => Directory.GetDirectories(rdb.Folder, $"{name}.*");

    private void MoveAll(bool hasImported, bool hadAof, Action<string, string>? moved)
    {
        if (Directory.Exists(aofFolder))
            AofPlaceholder.RemoveAdopted(aofFolder, Path.GetFileName(aofFile));
        var files = FindForeign();
        var wasSingle = files.Contains(aofFile) && !files.Contains(aofFolder) && IsOriginal(aofFile);
        // A node that begins without the data of its last save must not overwrite that.
        if (DataFolder is not null && CreatedAt is null && rdb.IsOwn)
            files.Add(rdb.FullName);
        // Redis reads the placeholder only once its folder is gone, so at no time does it find neither.
        if (hadAof)
            AofPlaceholder.Create(aofFile, wasSingle);
        foreach (var kind in files.GroupBy(path => hasImported || IsOriginal(path)).ToList())
            Move([.. kind], kind.Key ? Originals : NotImported, moved);
        if (hadAof)
            AofPlaceholder.Create(aofFile, wasSingle);
    }

    private void KeepPreviousRun()
    {
        if (!rdb.IsOwn)
            return;
        var target = Path.Combine(rdb.Folder, PreviousRun, Path.GetFileName(rdb.FullName));
        FileSync.CreateFolder(Path.Combine(rdb.Folder, PreviousRun));
        File.Move(rdb.FullName, target, overwrite: true);
        FileSync.SyncFolderOf(target);
    }

    private void Move(string[] paths, string name, Action<string, string>? moved)
    {
        var folder = Enumerable.Range(1, MaxSubfolders)
            .Select(number => Path.Combine(rdb.Folder, number == 1 ? name : $"{name}.{number}"))
            .FirstOrDefault(next => !paths.Any(path => Path.Exists(Path.Combine(next, Path.GetFileName(path)))))
            ?? throw new IOException($"{rdb.Folder} has too many folders named {name}; delete some");
        FileSync.CreateFolder(folder);
        rdb.RememberMode();
        foreach (var path in paths)
        {
            var target = Path.Combine(folder, Path.GetFileName(path));
            // Unlike File.Move, this never falls back to a copy. It takes files too.
            Directory.Move(path, target);
            FileSync.SyncFolderOf(target);
            FileSync.SyncFolderOf(path);
            moved?.Invoke(path, target);
        }
    }
}
