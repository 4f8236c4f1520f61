namespace KvStore;

/// <summary>
/// What files hold, read again when one of them has changed: a certificate is renewed without a restart. What can't be
/// used is reported once, and what was read before stays.
/// </summary>
/// <typeparam name="T">What is made of the files.</typeparam>
/// <param name="files">Their paths.</param>
/// <param name="load">Reads them.</param>
internal sealed class FileValue<T>(IReadOnlyList<string> files, Func<T> load)
{
    private readonly Lock _gate = new();

    // Before what they hold: a change between the two is found at the next look.
    private DateTime[] _times = TimesOf(files);
    private T _value = load();

    /// <summary>Told why files that have changed can't be used.</summary>
    public Action<Exception>? Failed { get; set; }

    /// <summary>What they hold now. Any thread.</summary>
    public T Current
    {
        get
        {
            lock (_gate)
            {
                var times = TimesOf(files);
                if (!times.AsSpan().SequenceEqual(_times))
                {
                    _times = times;
                    Reload();
                }
                return _value;
            }
        }
    }

    private void Reload()
    {
        try
        {
            _value = load();
        }
        catch (Exception e)
        {
            Failed?.Invoke(e);
        }
    }

    private static DateTime[] TimesOf(IReadOnlyList<string> files) => [.. files.Select(TimeOf)];

    // Of the file that a link leads to: Kubernetes renews a secret by giving a link in the way another folder. One that
    // is gone, or can't be looked at, has a time of its own.
    private static DateTime TimeOf(string file)
    {
        try
        {
            return File.GetLastWriteTimeUtc(File.ResolveLinkTarget(file, returnFinalTarget: true)?.FullName ?? file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return default;
        }
    }
}
