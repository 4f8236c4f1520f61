namespace KvStore.Migration.Import;

/// <summary>Is told how an import goes.</summary>
internal interface IImportObserver
{
    /// <summary>False if nobody watches, so that the progress need not be formatted.</summary>
    bool ShowsProgress { get; }

    /// <summary>Replaces the previous progress.</summary>
    void OnProgress(string text);

    /// <summary>Reports something that does not stop the import.</summary>
    void OnWarning(string text);
}
